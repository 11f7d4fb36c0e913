// Finds training pods to delete because their nodes were not selected in recent rounds. Pure. A node's state stays in
// its campaign directory, and the node gets a new pod when it is selected again.
import type { ParticipantState, RoundPlan } from '#federation/wire/generated/tributary.ts'
import type { PodView } from '#operator/runtime/types.ts'
import { assessNodes } from '../planner/exclusions.ts'
import type { Observation } from '../types.ts'

/** A pod is deleted after this many idle rounds. In the last rounds, pods stay so that they can clean up. */
const IDLE_ROUNDS = 5
/** A longer limit for zones that use late updates, because nodes must resend updates that a controller loses. */
const IDLE_ROUNDS_WITH_RESEND = 10

export function findIdlePods(observed: Observation, round: RoundPlan): PodView[] {
  const { campaign, hub, pods } = observed
  if (hub.kind !== 'known' || round.rounds - round.round < IDLE_ROUNDS) return []
  const { hierarchy, lateUpdates } = campaign.spec
  const mayResend = hierarchy.type === 'Zones' && lateUpdates !== 'Drop'
  const limit = mayResend ? IDLE_ROUNDS_WITH_RESEND : IDLE_ROUNDS
  const selected = new Set(round.participants)
  const idle = new Set(
    hub.state.participants
      .filter((state) => !selected.has(state.node) && isIdle(state) && (state.idleRounds ?? 0) >= limit)
      .map(({ node }) => node),
  )
  // A probe that had to start a pod first could never keep up with the other nodes.
  for (const { node } of assessNodes(observed).slow) idle.delete(node.name)
  return pods.filter(({ node }) => idle.has(node))
}

/** A disconnected pod may be busy. A pod with an unmerged update may still have to evaluate. Neither is idle. */
function isIdle({ connected, trainsFrom, updateAccepted, countsNext }: ParticipantState): boolean {
  return connected && trainsFrom === 0 && !updateAccepted && !countsNext
}
