// Handles spec.publishTo: builds the hub's export plan and the Published condition. Pure.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { Reason } from '#crds/problems/problems.ts'
import type { PlaceState, PublishingPlan } from '#federation/wire/generated/tributary.ts'
import {
  type ConditionInput,
  hubUnreachable,
  isConditionTrue,
  type ConditionState,
} from '../runtime/conditions.ts'
import type { EdgeModel } from '../runtime/types.ts'
import type { Observation } from './types.ts'

/** Exports the latest version in the status, but only once RolledOut is True. */
export function buildExportPlan(
  { spec }: EdgeModel,
  { conditions, latestVersion }: EdgeModelStatus,
): PublishingPlan | undefined {
  if (!spec.publishTo) return undefined
  const rolledOut = isConditionTrue(conditions, 'RolledOut')
    ? Number(latestVersion?.replace('v', '') ?? 0)
    : 0
  return { storageUris: spec.publishTo.map(({ storageUri }) => storageUri), rolledOut }
}

/** Whether the hub's state lacks a destination. Either the plan has not arrived, or the hub is too old. */
export function isExportUnacknowledged({ model, hub }: Observation): boolean {
  const places = hub.kind === 'known' ? hub.state.places : []
  return model.spec.publishTo?.some(({ storageUri }) => !hasDestination(places, storageUri)) ?? false
}

const hasDestination = (places: readonly PlaceState[], uri: string): boolean =>
  places.some(({ storageUri }) => storageUri === uri)

export function buildPublishedConditions(observed: Observation): ConditionInput[] {
  return observed.model.spec.publishTo ? [{ type: 'Published', ...evaluatePublished(observed) }] : []
}

function evaluatePublished(observed: Observation): ConditionState {
  const { hub, model } = observed
  if (hub.kind === 'unreachable') return hubUnreachable(hub.message)
  if (isExportUnacknowledged(observed)) {
    const wasPlanSent = model.status?.observedGeneration === model.generation
    return wasPlanSent
      ? HUB_OUTDATED
      : { status: 'False', reason: 'Publishing', message: 'sending spec.publishTo to the hub' }
  }
  const { places } = hub.state
  const failed = places.find(({ reason }) => reason !== '')
  if (failed) {
    const { storageUri, next, reason, message } = failed
    const failure = `failed to export version ${next} to ${storageUri}: ${message}; the hub will retry`
    return { status: 'False', reason: toKnownReason(reason), message: failure }
  }
  const pending = places.find(({ next }) => next > 0)
  if (pending) {
    const message = `exporting version ${pending.next} to ${pending.storageUri}`
    return { status: 'False', reason: 'Publishing', message }
  }
  if (places.some(({ version }) => version === 0))
    return { status: 'False', reason: 'AwaitingRollout', message: 'no version is rolled out yet' }
  return { status: 'True', reason: 'Published', message: places.map(({ address }) => address).join(', ') }
}

/** Maps unknown reasons, which a newer hub may send, to PublishFailed. */
function toKnownReason(reason: string): Reason {
  const known: readonly Reason[] = ['CredentialsMissing', 'PublishDenied', 'VersionTaken']
  return known.find((each) => each === reason) ?? 'PublishFailed'
}

const HUB_OUTDATED: ConditionState = {
  status: 'Unknown',
  reason: 'HubOutdated',
  message: 'the hub runs an older release that does not support spec.publishTo: upgrade it',
}
