// What the nodes read and skipped, and the nodes that stand out.
import type { ReactNode } from 'react'
import type { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import { pluralize } from '#dashboard/display/format.ts'
import { DataTable } from '../components/data-table.tsx'
import { Card, EmptyCard, Lines, Message, Notes } from '../components/layout.tsx'
import { Reasons } from '../components/reasons.tsx'

export function Data({ data }: { data: FederatedRoundStatus['data'] }): ReactNode {
  if (!data) return <EmptyCard title="Skipped rows">No node has reported on its data.</EmptyCard>
  const { nodes, rows, samples, skipped, notes = [], droppingNodes } = data
  return (
    <Card
      title="Skipped rows"
      description={`${pluralize(nodes, 'node')} built ${pluralize(samples, 'sample')} from ${pluralize(rows, 'row')}.`}
    >
      <Reasons label="Skipped rows" counts={skipped} empty="Nothing was skipped." />
      <Notes
        notes={[
          droppingNodes !== undefined &&
            `More than 1% of the data is dropped on ${pluralize(droppingNodes, 'node')}.`,
          ...notes.map(
            ({ message, count, node }) => `${message} (${pluralize(count, 'node')}, such as ${node})`,
          ),
        ]}
      />
    </Card>
  )
}

function listRemarks({
  outliers = [],
  data,
  refusedUpdates = [],
  rejections = [],
  trainedOn = [],
}: FederatedRoundStatus) {
  return [
    ...outliers.map(({ node, round, message }) => ({ node, topic: `Outlier in round ${round}`, message })),
    ...(data?.dropping ?? []).map((each) => ({ ...each, topic: 'Drops data' })),
    ...refusedUpdates.map(({ node, round }) => ({
      node,
      topic: `Update rejected in round ${round}`,
      message: 'It sent a different update after one was accepted.',
    })),
    ...rejections.map(({ node, count, round, reason, message }) => ({
      node,
      topic: `${pluralize(count, 'rejected update')}, the last in round ${round}`,
      message: `${reason}: ${message}`,
    })),
    ...trainedOn.map(({ device, reason, count, message }) => ({
      node: pluralize(count, 'node'),
      topic: `Trained on the ${device}: ${reason}`,
      message,
    })),
  ]
}

export function Remarks({ status }: { status: FederatedRoundStatus }): ReactNode {
  const rows = listRemarks(status)
  if (rows.length === 0) return null
  return (
    <Card title="Nodes that stand out" description="The status names at most 50 nodes for each reason.">
      <DataTable
        label="Nodes that stand out"
        size={5}
        rows={rows}
        rowKey={({ node, topic }) => `${node}/${topic}`}
        columns={[
          { title: 'Node', cell: ({ node, topic }) => <Lines note={topic}>{node}</Lines> },
          { title: 'Message', cell: ({ message }) => <Message>{message}</Message> },
        ]}
      />
    </Card>
  )
}
