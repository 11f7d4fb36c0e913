// Which nodes serve which version.
import type { ReactNode } from 'react'
import { formatCount, formatNumber, NONE } from '#dashboard/display/format.ts'
import type { ModelNode, ModelNodePage } from '#federation/wire/node-pages.ts'
import type { Model } from '#insights/snapshot.ts'
import { sum } from '#util/sum.ts'
import type { Column } from '../components/data-table.tsx'
import { Filter } from '../components/filters.tsx'
import { Columns, EmptyCard, Lines, Notes } from '../components/layout.tsx'
import { type Share, ShareBar, State, toShares } from '../components/state.tsx'
import { NodeTable } from '../nodes/node-table.tsx'
import type { MaybeDetail } from '../nodes/use-nodes.ts'

function toName(version: number | string): string {
  return Number(version) === 0 ? 'no version' : `v${version}`
}

function toVersionShares({ versions }: ModelNodePage, { status }: Model): Share[] {
  const { stableVersion = versions[0]?.version, candidateVersion } = status?.rollout ?? {}
  return versions.map(({ version, nodes }) => {
    const tone =
      version === candidateVersion ? 'busy' : version === stableVersion && version > 0 ? 'good' : 'neutral'
    return { label: `on ${toName(version)}`, count: nodes, tone }
  })
}

export function Serving({ model, nodes }: { model: Model; nodes: MaybeDetail<ModelNodePage> }): ReactNode {
  const { agents, unlistedAgents = {}, personalization } = model.status ?? {}
  const { data } = nodes
  if (!model.spec.serving && !data?.nodes)
    return (
      <EmptyCard title="Serving nodes">This model is not served. Set spec.serving to serve it.</EmptyCard>
    )
  const versions = data?.versions.map(({ version }) => String(version)) ?? []
  return (
    <NodeTable
      title="Serving nodes"
      detail={nodes}
      columns={COLUMNS}
      problems={agents?.map((agent) => ({
        ...agent,
        message: `${agent.message} (has ${toName(agent.version)})`,
      }))}
      unlisted={sum(Object.values(unlistedAgents))}
      filter={
        <Filter
          label="Version"
          all="All versions"
          parameter="version"
          resets="nodes"
          values={versions}
          toLabel={toName}
        />
      }
    >
      {data && data.nodes > 0 && (
        <Columns>
          <ShareBar shares={toVersionShares(data, model)} />
          <ShareBar shares={toShares(data.states)} />
        </Columns>
      )}
      <Notes
        notes={[
          personalization &&
            `Nodes with their own parameters: ${formatCount(personalization.personalized)}; with the global model: ${formatCount(personalization.global)}.`,
        ]}
      />
    </NodeTable>
  )
}

function describeOtherVersions({
  shadowVersion,
  preparedVersion,
  failedVersion,
  personalRound,
}: ModelNode): string {
  const versions = { shadows: shadowVersion, downloaded: preparedVersion, 'failed with': failedVersion }
  return [
    ...Object.entries(versions).flatMap(([verb, version]) => (version ? `${verb} v${version}` : [])),
    ...(personalRound ? [`own parameters of round ${personalRound}`] : []),
  ].join(', ')
}

const COLUMNS: Column<ModelNode>[] = [
  {
    title: 'Serves',
    cell: (node) => (
      <Lines note={describeOtherVersions(node)}>{node.version ? toName(node.version) : NONE}</Lines>
    ),
  },
  { title: 'Target', cell: ({ desiredVersion }) => (desiredVersion ? toName(desiredVersion) : NONE) },
  {
    title: 'Drift index',
    cell: ({ drift }) => (
      <>
        {formatNumber(drift?.index)} {drift?.drifted && <State state="Drifted" />}
      </>
    ),
  },
]
