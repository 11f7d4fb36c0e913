// spec.publishTo: what the hub is told of it, and what people are told of how far it has come. Pure.
import type { EdgeModelStatus } from '#crds/edge-model.ts'
import type { Reason } from '#crds/reasons.ts'
import type { PlaceState, PublishingPlan } from '#federation/wire/generated/tributary.ts'
import { type ConditionFacts, hubUnreachable, isTrue, type Verdict } from '#operator/conditions.ts'
import type { EdgeModel } from '#operator/objects.ts'
import type { Observation } from './decision.ts'

/** @param status with the condition RolledOut, and the version that it is about */
export function publishingPlan(
  { spec }: EdgeModel,
  { conditions, latestVersion }: EdgeModelStatus,
): PublishingPlan | undefined {
  if (!spec.publishTo) return undefined
  const rolledOut = isTrue(conditions, 'RolledOut') ? Number(latestVersion?.replace('v', '') ?? 0) : 0
  return { storageUris: spec.publishTo.map(({ storageUri }) => storageUri), rolledOut }
}

/** The hub has not been told of all places yet, or never speaks of them. */
export function isPublishingUnanswered({ model, hub }: Observation): boolean {
  const places = hub.kind === 'known' ? hub.state.places : []
  return model.spec.publishTo?.some(({ storageUri }) => !isAmong(places, storageUri)) ?? false
}

const isAmong = (places: readonly PlaceState[], uri: string): boolean =>
  places.some(({ storageUri }) => storageUri === uri)

/** None without spec.publishTo. */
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
      : { status: 'False', reason: 'Publishing', message: 'the hub is being told' }
  }
  const { places } = hub.state
  const failed = places.find(({ reason }) => reason !== '')
  if (failed) {
    const { storageUri, next, reason, message } = failed
    const said = `version ${next} is not in ${storageUri}: ${message}; the hub tries again`
    return { status: 'False', reason: reasonOf(reason), message: said }
  }
  const open = places.find(({ next }) => next > 0)
  if (open) {
    const message = `version ${open.next} is on its way to ${open.storageUri}`
    return { status: 'False', reason: 'Publishing', message }
  }
  if (places.some(({ version }) => version === 0))
    return { status: 'False', reason: 'AwaitingRollout', message: 'no version is rolled out yet' }
  return { status: 'True', reason: 'Published', message: places.map(({ address }) => address).join(', ') }
}

/** A hub of a later release may have further reasons. */
function reasonOf(reason: string): Reason {
  const known: readonly Reason[] = ['CredentialsMissing', 'PublishDenied', 'VersionTaken']
  return known.find((each) => each === reason) ?? 'PublishFailed'
}

const HUB_OUTDATED: Verdict = {
  status: 'Unknown',
  reason: 'HubOutdated',
  message: 'the hub is of an older release that does not know spec.publishTo: upgrade it',
}
