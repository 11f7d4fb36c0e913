// Keeps a few pods of a campaign that has ended, because only a trainer's log has the details of a failure. Pure.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { Observation } from '../types.ts'
import { findTrainersToStop } from './stopped-trainers.ts'

const MAX_RETAINED_PODS = 3
/** A pod that does not end, for example because its trainer keeps crashing, would hold its GPU for ever. */
const UNFINISHED_POD_MS = 3_600_000

export interface RetainedPods {
  readonly names: ReadonlySet<string>
  /** When the unfinished ones among them are due for deletion. */
  readonly until?: number
}

/** The first pods that the final status points to. Those that have ended stay until the campaign is deleted. */
export function findRetainedPods(observed: Observation, status: FederatedRoundStatus): RetainedPods {
  const ended = status.conditions?.find(
    (each) => ['Failed', 'Complete'].includes(each.type) && each.status === 'True',
  )
  if (!ended || !getCampaignType(observed.campaign.spec).runsUserCode) return { names: new Set() }
  const until = Date.parse(ended.lastTransitionTime) + UNFINISHED_POD_MS
  const nodes = (status.participants ?? [])
    .filter(({ details }) => details?.hasTrainerLog)
    .slice(0, MAX_RETAINED_PODS)
    .map(({ node }) => node)
  const stopping = new Set(findTrainersToStop(observed))
  const hasEnded = ({ phase }: { phase: string }): boolean => phase === 'Succeeded' || phase === 'Failed'
  const pods = observed.pods.filter(
    (pod) => nodes.includes(pod.node) && (hasEnded(pod) || (observed.now < until && !stopping.has(pod))),
  )
  return { names: new Set(pods.map(({ name }) => name)), ...(!pods.every(hasEnded) && { until }) }
}
