// Chooses the nodes that train alone. Pure.
import { chooseMetric } from '#insights/verdict/from-campaign.ts'
import { MAX_NODES_ALONE } from '#insights/verdict/verdict.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { spreadIndices } from '../fleet/listed-files.ts'

/**
 * Of many nodes, takes some at even intervals by name, so that neither results nor the first group decide. If these miss
 * the node with the campaign's worst score, which is the likeliest to be hurt, it takes the last place as `worst`.
 */
export function chooseNodes(
  { spec, status }: Pick<FederatedRoundResource, 'spec' | 'status'>,
  trained: readonly string[],
): { names: string[]; worst?: string } {
  const sorted = trained.toSorted()
  const names = Array.from(spreadIndices(sorted.length, MAX_NODES_ALONE), (index) => sorted[index] ?? '')
  const { metrics = {}, spread = [] } = status?.evaluation ?? {}
  const metric = chooseMetric(spec, Object.keys(metrics))
  const worst = spread.find((each) => each.metric === metric)?.worst.node
  if (worst === undefined || names.includes(worst) || !sorted.includes(worst)) return { names }
  return { names: [...names.slice(0, -1), worst], worst }
}
