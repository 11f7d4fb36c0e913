// Warns of nodes that were asked and never counted, because the metrics do not show how the model does on them. Pure.
import { MAX_LISTED, rankCause } from '#crds/problems/nodes/groups.ts'
import type { Problem } from '#crds/problems/problems.ts'
import { andMore } from '#util/text/shorten.ts'
import { getOperatorType } from '../campaign-types/index.ts'
import type { Observation } from '../types.ts'
import { describeIssue, listParticipantIssues } from './participant-issues.ts'

export function checkUncounted(observed: Observation, isComplete: boolean): Problem | undefined {
  const {
    campaign: { spec },
    hub,
  } = observed
  const uncounted = hub.kind === 'known' ? hub.state.uncounted : undefined
  // A node that has missed the first rounds gets more chances, unless the campaign ends there.
  if (!uncounted || (uncounted.isEarly && !isComplete)) return undefined
  const { nodes, count, rounds, others, sinceRound } = uncounted
  const names = nodes.join(', ') + andMore(count - nodes.length)
  const offline = spec.completion.offlineSeconds === undefined ? '' : ' or offline'
  const often = rounds > 1 ? `${offline} in at least ${rounds} rounds` : ''
  const since = sinceRound > 1 ? ` since round ${sinceRound}` : ''
  const effect = getOperatorType(spec).uncountedEffect
  const clauses = [
    `${names} ${count === 1 ? 'was' : 'were'} asked${often}${since} and never counted, so ${effect}`,
    ...(others > 0 ? [`${others} more never counted in fewer rounds`] : []),
    ...explain(observed, nodes, count),
  ]
  return { reason: 'NodesNeverCounted', message: clauses.join('; '), details: { node: nodes[0] } }
}

/** Says why these nodes' updates never counted. Names a known failure, and adds advice if some may just be slow. */
function explain(observed: Observation, nodes: readonly string[], count: number): string[] {
  const failing = listParticipantIssues(observed).filter((issue) => rankCause(issue) === 0)
  const named = failing.filter(({ node }) => nodes.includes(node))
  const causes = named.slice(0, 1).map(describeIssue)
  if (named.length === nodes.length && failing.length >= Math.min(count, MAX_LISTED)) return causes
  const { overProvision } = observed.campaign.spec.participants
  const cutOff = overProvision === undefined ? '' : 'remove participants.overProvision, and '
  return [
    ...causes,
    `if ${causes.length > 0 ? 'the others' : 'they'} are slow, ${cutOff}give them time with completion.deadlineSeconds`,
    'otherwise check that they are online and do not fail',
  ]
}
