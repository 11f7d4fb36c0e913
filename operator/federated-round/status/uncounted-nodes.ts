// Warns of nodes that were asked and never counted, because the metrics do not show how the model does on them. Pure.
import type { Problem } from '#crds/problems/problems.ts'
import { andMore } from '#util/text/shorten.ts'
import { getOperatorType } from '../campaign-types/index.ts'
import type { Observation } from '../types.ts'

export function checkUncounted(
  { campaign: { spec }, hub }: Observation,
  isComplete: boolean,
): Problem | undefined {
  const uncounted = hub.kind === 'known' ? hub.state.uncounted : undefined
  // A node that has missed the first rounds gets more chances, unless the campaign ends there.
  if (!uncounted || (uncounted.isEarly && !isComplete)) return undefined
  const { nodes, count, rounds, others, sinceRound } = uncounted
  const names = nodes.join(', ') + andMore(count - nodes.length)
  const offline = spec.completion.offlineSeconds === undefined ? '' : ' or offline'
  const often = rounds > 1 ? `${offline} in at least ${rounds} rounds` : ''
  const since = sinceRound > 1 ? ` since round ${sinceRound}` : ''
  const effect = getOperatorType(spec).uncountedEffect
  const cutOff =
    spec.participants.overProvision === undefined ? '' : 'remove participants.overProvision, and '
  const clauses = [
    `${names} ${count === 1 ? 'was' : 'were'} asked${often}${since} and never counted, so ${effect}`,
    ...(others > 0 ? [`${others} more never counted in fewer rounds`] : []),
    `if they are slow, ${cutOff}give them time with completion.deadlineSeconds`,
    'otherwise check that they are online and do not fail',
  ]
  return { reason: 'NodesNeverCounted', message: clauses.join('; ') }
}
