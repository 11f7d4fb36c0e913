// Detects that a FederatedRound or the hub was restored from a backup. Pure.
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { isConditionTrue } from '#operator/runtime/conditions.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import type { Observation } from '../types.ts'
import type { CampaignResult } from './record.ts'

/** Allowed skew between the operator's clock and the API server's. */
const CLOCK_SKEW_MS = 60_000

/** Restarts an unfinished campaign if a restore changed its UID, because the hub and nodes store work by UID. */
export function discardRestoredProgress(observed: Observation): Observation {
  const { campaign, recorded } = observed
  const { status } = campaign
  if (isConditionTrue(status?.conditions, 'Complete') || isConditionTrue(status?.conditions, 'Failed'))
    return observed
  const hasPredecessor = recorded?.record !== undefined && recorded.record.uid !== campaign.uid
  const isForeign = hasForeignStatus(campaign)
  if (!isForeign && (!hasPredecessor || status?.restarted !== undefined)) return observed
  const when = isForeign && status?.round ? `in round ${status.round}` : 'before it completed'
  const restarted = `restored with a new UID ${when}: the campaign restarts from round 1`
  return { ...observed, campaign: { ...campaign, status: { ...(!isForeign && status), restarted } } }
}

export function hasForeignStatus({ uid, createdAt, status }: Omit<FederatedRound, 'spec'>): boolean {
  if (status?.observedUid !== undefined) return status.observedUid !== uid
  // Releases up to 0.2.0 wrote no UID. A condition older than the object shows that the status was restored.
  const first = status?.conditions?.find(({ type }) => type === 'Complete')
  return first !== undefined && Date.parse(first.lastTransitionTime) < createdAt - CLOCK_SKEW_MS
}

export function describeRestored({ round, modelVersion, publishedRound = round }: CampaignResult): string {
  const after = round === undefined ? '' : ` after round ${round}`
  const source =
    publishedRound === undefined || publishedRound === round ? '' : ` from round ${publishedRound}`
  const published = modelVersion === undefined ? '' : ` and published ${modelVersion}${source}`
  return `completed${after}${published} before it was restored; to train again, delete and recreate it`
}

/** Describes progress that the status shows but the hub has lost. The hub persists rounds before reporting them. */
export function findLostProgress({ hub, campaign: { status = {} } }: Observation): string | undefined {
  const { round: statusRound = 0, history = [] } = status
  if (hub.kind !== 'known' || statusRound === 0) return undefined
  if (!hub.state.known)
    return `the hub has lost its data for this campaign, which was at round ${statusRound}`
  const { round = 0, phase } = hub.state.current ?? {}
  const done = phase === Phase.DONE ? round : round - 1
  if (round >= statusRound && history.every((entry) => entry.round <= done)) return undefined
  return `the hub was restored to round ${round} of this campaign and has lost its progress up to round ${statusRound}: recreate the FederatedRound`
}
