// Publishes a withheld result of a campaign that has ended, and says when spec.publishAnyway cannot. The status names
// the round, so that no other edit of the ended campaign can change it. Pure.
import { findCondition } from '#crds/common/find-condition.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { campaignProblem } from '#crds/problems/problems.ts'
import { buildConditions } from '../runtime/conditions.ts'
import { findNewerVersion } from '../runtime/newer-version.ts'
import type { Action, Observation } from './types.ts'

const TYPE = 'PublishedAnyway'

function findWithheldRound(status: FederatedRoundStatus | undefined): number | undefined {
  return findCondition({ status }, 'Improved') && (status?.comparison ?? status?.evaluators)?.round
}

/** Whether the completed campaign waits for its withheld result to be published. */
export function awaitsPublication({ campaign: { spec, status } }: Observation): boolean {
  const isWithheld = status?.phase === 'Completed' && findWithheldRound(status) !== undefined
  return spec.publishAnyway === true && isWithheld && !findCondition({ status }, TYPE)
}

export function planLatePublication(observed: Observation, status: FederatedRoundStatus): Action[] {
  const { campaign, model, hub } = observed
  const round = findWithheldRound(status)
  const isReady = hub.kind === 'known' && model?.lineage && !model.awaitsRollout
  if (
    round === undefined ||
    !isReady ||
    !awaitsPublication({ ...observed, campaign: { ...campaign, status } })
  )
    return []
  return [{ kind: 'publishVersion', request: { modelUid: model.uid, campaign: campaign.uid, round } }]
}

export function withPublishAnyway(observed: Observation, status: FederatedRoundStatus): FederatedRoundStatus {
  const { campaign, hub, now } = observed
  const round = findWithheldRound(status)
  if (hub.kind !== 'known') return status
  const others = (status.conditions ?? []).filter(({ type }) => type !== TYPE)
  if (round === hub.state.publishedRound)
    return markPublished({ ...status, conditions: others }, round, hub.state.publishedVersion)
  const cause =
    round !== undefined && campaign.spec.publishAnyway ? findObstacle(observed, status) : undefined
  const warnings =
    cause === undefined
      ? []
      : [{ type: TYPE, status: 'False' as const, ...campaignProblem('PublishAnywayIgnored', cause) }]
  const at = { now, generation: campaign.generation }
  return { ...status, conditions: [...others, ...buildConditions(warnings, campaign.status?.conditions, at)] }
}

function findObstacle(
  { campaign, model, hub }: Observation,
  { baseVersion = 0 }: FederatedRoundStatus,
): string | undefined {
  const { known, modelUid, failureMessage } = hub.kind === 'known' ? hub.state : {}
  if (!known) return 'the hub no longer has the result'
  if (modelUid !== model?.uid) return 'the EdgeModel that the campaign trained no longer exists'
  const newer = findNewerVersion(model?.lineage, campaign.uid, baseVersion)
  if (newer !== undefined)
    return `version ${newer} is newer than version ${baseVersion}, which the campaign started from`
  return failureMessage === '' ? undefined : failureMessage
}

function markPublished(status: FederatedRoundStatus, round: number, version: number): FederatedRoundStatus {
  const completion = findCondition({ status }, 'Complete')
  const message = `${completion?.message}; spec.publishAnyway then published it as version ${version}`.slice(
    -1024,
  )
  const conditions = (status.conditions ?? [])
    .filter(({ type }) => type !== 'Improved')
    .map((condition) => (condition.message === completion?.message ? { ...condition, message } : condition))
  return { ...status, modelVersion: `v${version}`, publishedRound: round, conditions }
}
