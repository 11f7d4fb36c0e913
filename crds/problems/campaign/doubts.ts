// Lists reasons to doubt a campaign's results, such as outliers. They come from status fields, not from conditions.
import { countOf } from '#util/text/count.ts'
import type { FederatedRoundStatus } from '../../federated-round/status.ts'
import { type Advice, info, warning } from '../advice.ts'
import { nameNodes } from '../brief.ts'
import { DESCRIBE_CAMPAIGN } from '../commands.ts'
import type { AdvisedProblem } from '../conditions.ts'

const CHANGES_CLAMPED = warning(
  'Secure aggregation cut off changes that exceeded maxChange. If they are a large share, the model learns less.',
  'If the metric suffers, recreate the campaign with a higher spec.privacy.secureAggregation.maxChange.',
  DESCRIBE_CAMPAIGN,
)

const OUTLIER = warning(
  'Some nodes differ greatly from the others, so the model may have learned from wrong data.',
  'Check the data of the nodes in status.outliers (docs/guides/data.md).',
  DESCRIBE_CAMPAIGN,
)

const DATA_DROPPED = info(
  'Some nodes drop more than 1 % of their data.',
  'Look up the reasons of status.data.dropping in docs/reference/formats.md#skipped-data.',
  DESCRIBE_CAMPAIGN,
)

export function listDoubts(status: FederatedRoundStatus = {}): AdvisedProblem[] {
  const { outliers = [], data } = status
  return [
    ...checkClamping(status),
    ...describeNodes('Outlier', { ...OUTLIER, brief: 'differs from the other nodes' }, outliers),
    ...describeNodes(
      'DataDropped',
      { ...DATA_DROPPED, brief: 'drops part of its data' },
      data?.dropping,
      data?.droppingNodes,
    ),
  ]
}

function checkClamping({ privacy }: FederatedRoundStatus): AdvisedProblem[] {
  const groups = privacy?.secureAggregation?.groups ?? []
  const count = groups.reduce((sum, { clampedValues = 0 }) => sum + clampedValues, 0)
  const message = `${countOf(count, 'change')} cut off in the latest round`
  const advice = { ...CHANGES_CLAMPED, brief: 'maxChange cuts off changes' }
  return count > 0 ? [{ reason: 'ChangesClamped', advice, message }] : []
}

function describeNodes(
  reason: string,
  advice: Advice & { brief: string },
  nodes: readonly { node: string; message: string }[] = [],
  count = nodes.length,
): AdvisedProblem[] {
  const [first] = nodes
  if (!first) return []
  const more = count > 1 ? ` (and ${countOf(count - 1, 'other node')})` : ''
  const brief = nameNodes(`{node} ${advice.brief}`, first.node, count)
  return [{ reason, advice: { ...advice, brief }, message: `${first.node}${more}: ${first.message}` }]
}
