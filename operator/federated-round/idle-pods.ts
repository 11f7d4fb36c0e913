// Training pods that are given up, as the last rounds did not ask their nodes. Pure. What a node keeps stays in its folder. A node that is
// drawn later gets a new pod.
import type { ParticipantState, RoundPlan } from '#federation/wire/generated/tributary.ts'
import type { PodView } from '#operator/objects.ts'
import type { Observation } from './decision.ts'

/** Rounds without the node after which its pod goes. As many must still come: a pod that hears the end clears its node's folder. */
const IDLE_ROUNDS = 5
/** Where an edge controller may have lost an update that still counts, its node brings it again. After so many rounds none does. */
const AWAITED_ROUNDS = 10

export function idlePods({ campaign, hub, pods }: Observation, round: RoundPlan): PodView[] {
  if (hub.kind !== 'known' || round.rounds - round.round < IDLE_ROUNDS) return []
  const { hierarchy, lateUpdates } = campaign.spec
  const mayBringAgain = hierarchy.type === 'Zones' && lateUpdates !== 'Drop'
  const limit = mayBringAgain ? AWAITED_ROUNDS : IDLE_ROUNDS
  const asked = new Set(round.participants)
  const idle = new Set(
    hub.state.participants
      .filter((state) => !asked.has(state.node) && hasNothingToDo(state) && (state.idleRounds ?? 0) >= limit)
      .map(({ node }) => node),
  )
  return pods.filter(({ node }) => idle.has(node))
}

/** Of a silent pod nobody knows. One whose late update counts in this round or the next may still be asked to evaluate. */
function hasNothingToDo({ connected, trainsFrom, updateAccepted, countsNext }: ParticipantState): boolean {
  return connected && trainsFrom === 0 && !updateAccepted && !countsNext
}
