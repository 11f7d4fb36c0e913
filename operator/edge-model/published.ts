// Handles spec.publishTo: builds the hub's export plan and the Published condition. Pure.
import type { EdgeModelStatus } from '#crds/edge-model.ts'
import type { Reason } from '#crds/reasons.ts'
import type { PlaceState, PublishingPlan } from '#federation/wire/generated/tributary.ts'
import { type ConditionFacts, hubUnreachable, isTrue, type Verdict } from '#operator/conditions.ts'
import type { EdgeModel } from '#operator/objects.ts'
import type { Observation } from './decision.ts'

/** @param status provides the RolledOut condition and the version that it refers to */
export function publishingPlan(
  { spec }: EdgeModel,
  { conditions, latestVersion }: EdgeModelStatus,
): PublishingPlan | undefined {
  if (!spec.publishTo) return undefined
  const rolledOut = isTrue(conditions, 'RolledOut') ? Number(latestVersion?.replace('v', '') ?? 0) : 0
  return { storageUris: spec.publishTo.map(({ storageUri }) => storageUri), rolledOut }
}

/** Whether the hub's state lacks a destination: the plan has not reached it yet, or it is an older release. */
export function isPublishingUnanswered({ model, hub }: Observation): boolean {
  const places = hub.kind === 'known' ? hub.state.places : []
  return model.spec.publishTo?.some(({ storageUri }) => !isAmong(places, storageUri)) ?? false
}

const isAmong = (places: readonly PlaceState[], uri: string): boolean =>
  places.some(({ storageUri }) => storageUri === uri)

/** Returns no condition without spec.publishTo. */
export function publishedFact(seen: Observation): ConditionFacts[] {
  return seen.model.spec.publishTo ? [{ type: 'Published', ...verdictOn(seen) }] : []
}

function verdictOn(seen: Observation): Verdict {
  const { hub, model } = seen
  if (hub.kind === 'unreachable') return hubUnreachable(hub.message)
  if (isPublishingUnanswered(seen)) {
    const wasTold = model.status?.observedGeneration === model.generation
    return wasTold
      ? HUB_OUTDATED
      : { status: 'False', reason: 'Publishing', message: 'sending spec.publishTo to the hub' }
  }
  const { places } = hub.state
  const failed = places.find(({ reason }) => reason !== '')
  if (failed) {
    const { storageUri, next, reason, message } = failed
    const said = `failed to export version ${next} to ${storageUri}: ${message}; the hub will retry`
    return { status: 'False', reason: reasonOf(reason), message: said }
  }
  const open = places.find(({ next }) => next > 0)
  if (open) {
    const message = `exporting version ${open.next} to ${open.storageUri}`
    return { status: 'False', reason: 'Publishing', message }
  }
  if (places.some(({ version }) => version === 0))
    return { status: 'False', reason: 'AwaitingRollout', message: 'no version is rolled out yet' }
  return { status: 'True', reason: 'Published', message: places.map(({ address }) => address).join(', ') }
}

/** Maps unknown reasons, which a newer hub may send, to PublishFailed. */
function reasonOf(reason: string): Reason {
  const known: readonly Reason[] = ['CredentialsMissing', 'PublishDenied', 'VersionTaken']
  return known.find((each) => each === reason) ?? 'PublishFailed'
}

const HUB_OUTDATED: Verdict = {
  status: 'Unknown',
  reason: 'HubOutdated',
  message: 'the hub runs an older release that does not support spec.publishTo: upgrade it',
}
