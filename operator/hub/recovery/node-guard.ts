// Decides whether a node follows the hub or keeps the version that it has. An agent removes every model that the hub does not
// list, and accepts any version that was signed later than its own, so a hub that lost data must not simply send what it has. Pure.
import type { Model } from '../model.ts'
import type { StoredVersion } from './inventory.ts'
import { hasVersion, isDisputed, isRecoverable } from './lost-versions.ts'

/** What a node has of one model. */
export interface Installed {
  readonly node: string
  /** 0 if it is unknown, as while the serving process of an older agent restarts. */
  readonly version: number
  readonly digest: string
  /** Absent: the agent is of a release up to 0.2.0, or the signature does not verify. */
  readonly stored: StoredVersion | undefined
  /** It belongs to an EdgeModel that was deleted on purpose. Costly. */
  readonly isDeleted: () => boolean
}

export interface GuardInput {
  readonly installed: Installed
  /** The hub's model with this name. */
  readonly model: Model | undefined
  /** The version that the hub would send; undefined: none. */
  readonly wanted: number | undefined
  /** Whether nodes still keep models that the hub has no record of. */
  readonly isInGracePeriod: boolean
}

/** `wait`: send the node nothing, because the operator is about to confirm or correct the hub's state. */
export type Verdict = 'follow' | 'keep' | 'wait'

export function guardNode({ installed, model, wanted, isInGracePeriod }: GuardInput): Verdict {
  if (!model) return isInGracePeriod && !installed.isDeleted() ? 'keep' : 'follow'
  if (model.history.record.isRetired) return 'follow'
  const own = model.versions.find(({ version }) => version === installed.version)
  if (installed.stored && model.history.record.doubtfulRejections?.includes(installed.version)) return 'keep'
  if (own?.digest === installed.digest) return guardKnownVersion(model, installed.version, wanted)
  return guardUnknownVersion(model, installed, wanted)
}

function guardUnknownVersion(model: Model, installed: Installed, wanted: number | undefined): Verdict {
  if (installed.isDeleted()) return 'follow'
  if (model.isFrozen || model.mayBeOutdated) return 'keep'
  return keepsUnknownVersion(model, installed, wanted) ? 'keep' : 'follow'
}

function guardKnownVersion(model: Model, version: number, wanted: number | undefined): Verdict {
  if (model.isFrozen) return 'keep'
  if (!model.mayBeOutdated || wanted === version) return 'follow'
  // A failing canary rolls back even while the operator is down.
  if (model.rollout?.outcome?.refused.includes(version) && !model.rejectedAtStart.includes(version))
    return 'follow'
  return model.history.record.orphanedAtMs === undefined ? 'wait' : 'keep'
}

function keepsUnknownVersion(model: Model, installed: Installed, wanted: number | undefined): boolean {
  const { node, version, stored } = installed
  const { known } = model
  if (stored && (isRecoverable(known, stored) || isDisputed(known, stored))) return true
  const isOfOtherModel = (stored?.manifest.uid ?? model.signedUid) !== model.signedUid
  if (isOfOtherModel || known.reported.skipVersions.includes(version)) return false
  if (wanted === undefined) return !model.latest
  if (version === 0 || hasVersion(known, version)) return false
  if (model.plan.rollout?.heldNodes.includes(node)) return true
  return version > wanted && !model.rollout?.isPinnedOrRejected(version)
}
