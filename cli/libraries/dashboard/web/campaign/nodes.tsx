import type { ReactNode } from 'react'
import { readMetric } from '#dashboard/display/curves.ts'
import { formatCount, formatNumber, NONE } from '#dashboard/display/format.ts'
import { getTask } from '#federation/campaign-types.ts'
import type { CampaignNode, CampaignNodePage } from '#federation/wire/node-pages.ts'
import type { Campaign } from '#insights/snapshot.ts'
import { sum } from '#util/sum.ts'
import { Lines } from '../components/layout.tsx'
import { describeCounts } from '../components/reasons.tsx'
import { toRef } from '../data/paths.ts'
import { NodeTable } from '../nodes/node-table.tsx'
import { useFilteredNodes } from '../nodes/use-nodes.ts'

export function Nodes({ campaign, metric }: { campaign: Campaign; metric: string | undefined }): ReactNode {
  const { hasUpdates } = getTask(campaign.status?.task)
  return (
    <NodeTable
      title="Nodes"
      detail={useFilteredNodes<CampaignNodePage>('campaigns', toRef(campaign))}
      problems={campaign.status?.participants}
      columns={[
        hasUpdates && { title: 'Last update', cell: (node) => <Update node={node} /> },
        metric !== undefined && {
          title: metric,
          cell: ({ evaluation }) => (
            <Lines
              note={
                evaluation?.withheld ?? (hasUpdates && evaluation && `round ${formatCount(evaluation.round)}`)
              }
            >
              {formatNumber(readMetric(evaluation?.metrics, metric))}
            </Lines>
          ),
        },
        { title: 'Samples', cell: ({ data, update }) => formatCount(data?.samples ?? update?.samples) },
        {
          title: 'Skipped',
          cell: ({ data }) => (
            <Lines note={describeCounts(data?.skipped)}>
              {formatCount(data && sum(Object.values(data.skipped)))}
            </Lines>
          ),
        },
      ]}
    />
  )
}

function Update({ node: { update, progress, state, evaluator } }: { node: CampaignNode }): ReactNode {
  if (evaluator) return <Lines>only evaluates</Lines>
  const loss = update?.loss !== undefined && `loss ${formatNumber(update.loss)}`
  const note =
    state === 'Training' && progress
      ? `now at step ${formatCount(progress.steps)} of ${formatCount(progress.totalSteps)}`
      : loss
  return <Lines note={note}>{update ? `round ${formatCount(update.round)}` : NONE}</Lines>
}
