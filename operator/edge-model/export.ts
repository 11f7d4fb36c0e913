// Handles spec.publishTo: builds the hub's export plan and the Published condition. Pure.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { modelProblem } from '#crds/problems/problems.ts'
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

/** Whether the hub's state lacks a destination, because the plan has not arrived. */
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
  const { hub } = observed
  if (hub.kind === 'unreachable') return hubUnreachable(hub.message)
  if (isExportUnacknowledged(observed)) return { status: 'False', ...modelProblem('Publishing') }
  const { places } = hub.state
  const failed = places.find(({ reason }) => reason !== '')
  if (failed) {
    const { storageUri, next, reason, message } = failed
    const known = KNOWN_FAILURES.find((each) => each === reason) ?? 'PublishFailed'
    return { status: 'False', ...modelProblem(known, next, storageUri, message) }
  }
  const pending = places.find(({ next }) => next > 0)
  if (pending) return { status: 'False', ...modelProblem('Publishing', pending) }
  if (places.some(({ version }) => version === 0))
    return { status: 'False', ...modelProblem('AwaitingRollout') }
  const addresses = places.map(({ address }) => address)
  return { status: 'True', ...modelProblem('Published', addresses) }
}

const KNOWN_FAILURES = ['CredentialsMissing', 'PublishDenied', 'VersionTaken'] as const
