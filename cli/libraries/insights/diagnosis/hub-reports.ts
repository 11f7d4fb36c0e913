// Decides whether the statuses of objects show that the hub is unreachable. One status is not enough,
// because it may be stale.
import { findCondition } from '#crds/common/find-condition.ts'
import type { Campaign, FleetSnapshot, Model, Profile } from '../snapshot.ts'
import { findOutcome } from './campaign.ts'

const MIN_REPORTS = 2

const isCurrent = ({ metadata, status }: Campaign | Model | Profile): boolean =>
  !metadata.deletionTimestamp && (status?.observedGeneration ?? -1) >= (metadata.generation ?? 0)

export function isOutageConfirmed({ campaigns, models, profiles }: FleetSnapshot): boolean {
  const live = campaigns.filter((campaign) => !findOutcome(campaign)).filter(isCurrent)
  // Only a running campaign proves that the hub responds. The operator does not poll the hub for a settled model.
  if (live.some((campaign) => findCondition(campaign, 'Progressing')?.reason === 'RoundRunning')) return false
  const reports = [...live, ...models.filter(isCurrent), ...profiles.filter(isCurrent)].filter(({ status }) =>
    status?.conditions?.some(({ reason }) => reason === 'HubUnreachable'),
  )
  return reports.length >= MIN_REPORTS
}
