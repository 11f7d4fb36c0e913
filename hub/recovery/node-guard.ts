// Decides whether a node follows the hub or keeps its installed version. Agents remove unlisted models and accept any
// more recently signed version, so a hub that lost data must not blindly send its state. Pure.
import type { Model } from '../models/stored-model.ts'
import type { StoredVersion } from './inventory.ts'
import { hasVersion, isDisputed, isRecoverable } from './lost-versions.ts'

/** The installed version of one model on one node. */
export interface Installed {
  readonly node: string
  /** 0 if unknown, for example while the serving process restarts. */
  readonly version: number
  readonly digest: string
  /** Undefined if the signature is invalid. */
  readonly stored: StoredVersion | undefined
  /** Whether the version belongs to a deliberately deleted EdgeModel. Computed lazily because it is expensive. */
  readonly isDeleted: () => boolean
}

export interface GuardInput {
  readonly installed: Installed
  /** The hub's model with this name. */
  readonly model: Model | undefined
  /** The version that the hub would send, if any. */
  readonly desired: number | undefined
  /** During the grace period, nodes keep models that the hub has no record of. */
  readonly isInGracePeriod: boolean
}

/** `wait`: send the node nothing, because the operator is about to confirm or correct the hub's state. */
export type GuardDecision = 'follow' | 'keep' | 'wait'

export function guardNode({ installed, model, desired, isInGracePeriod }: GuardInput): GuardDecision {
  if (!model) return isInGracePeriod && !installed.isDeleted() ? 'keep' : 'follow'
  if (model.history.record.isRetired) return 'follow'
  const own = model.versions.find(({ version }) => version === installed.version)
  if (installed.stored && model.history.record.doubtfulRejections?.includes(installed.version)) return 'keep'
  if (own?.digest === installed.digest) return guardKnownVersion(model, installed.version, desired)
  return guardUnknownVersion(model, installed, desired)
}

function guardUnknownVersion(model: Model, installed: Installed, desired: number | undefined): GuardDecision {
  if (installed.isDeleted()) return 'follow'
  if (model.isFrozen || model.mayBeOutdated) return 'keep'
  return shouldKeepUnknownVersion(model, installed, desired) ? 'keep' : 'follow'
}

function guardKnownVersion(model: Model, version: number, desired: number | undefined): GuardDecision {
  if (model.isFrozen) return 'keep'
  if (!model.mayBeOutdated || desired === version) return 'follow'
  // Roll back a failing canary even while the operator is down.
  if (model.rollout?.outcome?.refused.includes(version) && !model.rejectedAtStart.includes(version))
    return 'follow'
  return model.history.record.orphanedAtMs === undefined ? 'wait' : 'keep'
}

function shouldKeepUnknownVersion(model: Model, installed: Installed, desired: number | undefined): boolean {
  const { node, version, stored } = installed
  const { known } = model
  if (stored && (isRecoverable(known, stored) || isDisputed(known, stored))) return true
  const isOfOtherModel = (stored?.manifest.uid ?? model.signedUid) !== model.signedUid
  if (isOfOtherModel || known.reported.skipVersions.includes(version)) return false
  if (desired === undefined) return !model.latest
  if (version === 0 || hasVersion(known, version)) return false
  if (model.plan.rollout?.heldNodes.includes(node)) return true
  return version > desired && !model.rollout?.isPinnedOrRejected(version)
}
