// Finds the pods whose container trainer must stop: it lost its permission, or it hangs. Pure.
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { memoize } from '#util/memoize.ts'
import type { PodView } from '#operator/runtime/types.ts'
import { findLastDoneRound, getParticipantStates } from '../progress.ts'
import { findPodCandidate, isOutdated } from '../participants/pool.ts'
import { findChartDenial } from '../participants/trainer-access.ts'
import type { Observation } from '../types.ts'

/**
 * A trainer loses the data as soon as nothing permits it any more. Unlike the built-in engine, it therefore does not
 * keep running while its DeviceProfile is missing.
 */
export function findTrainersToStop(observed: Observation): PodView[] {
  if (!getCampaignType(observed.campaign.spec).runsUserCode) return []
  if (findChartDenial(observed) !== undefined) return observed.pods
  return observed.pods.filter((pod) => !findPodCandidate(observed, pod.node) || isOutdated(observed, pod))
}

/** Replace these only when more work is about to start. Until then, and if the campaign ends, their logs can be read. */
export function findHungPods(observed: Observation): PodView[] {
  return observed.pods.filter((pod) => {
    const hungIn = getHungAttempt(observed, pod.node)
    return hungIn !== undefined && hungIn !== pod.trainer?.replacedIn
  })
}

/**
 * The attempt, as ROUND.ATTEMPT, in which the node reported TrainerHung. The hub shows that failure until the next
 * attempt. The new pod therefore gets this value as a label, so that it is not replaced for its predecessor's failure.
 */
export function getHungAttempt(observed: Observation, node: string): string | undefined {
  const current = observed.hub.kind === 'known' ? observed.hub.state.current : undefined
  return current && getHungNodes(observed).has(node) ? `${current.round}.${current.attempt}` : undefined
}

const getHungNodes = memoize((observed: Observation): ReadonlySet<string> => {
  const hung = getParticipantStates(observed).filter(({ failureReason }) => failureReason === 'TrainerHung')
  const issues = findLastDoneRound(observed)?.scores?.issues ?? []
  return new Set(
    [...hung, ...issues.filter(({ reason }) => reason === 'TrainerHung')].map(({ node }) => node),
  )
})
