// Downgrade protection: a lower version is accepted only if the hub signed it more recently. Versions are immutable,
// and a recreated EdgeModel starts again at version 1 with a new UID.
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import { ModelRejectedError } from './rejections.ts'

/** The manifest fields used to order versions. */
export type SignedVersion = Pick<ModelVersionManifest, 'uid' | 'version' | 'created' | 'model'>

/** @param last the installed version or, if the model was removed, the version that was last installed */
export function assertNoDowngrade(last: SignedVersion | undefined, desired: SignedVersion): void {
  if (!last || isSignedLater(desired, last) || isHigher(desired, last)) return
  if (!isSameModel(desired, last)) {
    const models = `version ${desired.version} belongs to a recreated or deleted EdgeModel (UID ${desired.uid ?? 'unknown'})`
    throw new ModelRejectedError(
      'VersionRollback',
      `${models}, and was not signed later than ${formatSignedVersion(last)}`,
    )
  }
  if (desired.version < last.version) {
    const requested = `the desired version is ${desired.version}, signed ${desired.created}`
    throw new ModelRejectedError(
      'VersionRollback',
      `${requested}, but this node has ${formatSignedVersion(last)}`,
    )
  }
  if (desired.model.digest === last.model.digest) return
  const digests = `digest ${last.model.digest}, but the manifest declares ${desired.model.digest}`
  throw new ModelRejectedError('VersionConflict', `version ${desired.version} is loaded with ${digests}`)
}

export function isEarlierVersion(last: SignedVersion, desired: SignedVersion): boolean {
  return isSameModel(desired, last) && desired.version < last.version
}

export function isSignedLater(one: SignedVersion, other: SignedVersion): boolean {
  return Date.parse(one.created) > Date.parse(other.created)
}

function isHigher(desired: SignedVersion, last: SignedVersion): boolean {
  return isSameModel(desired, last) && desired.version > last.version
}

/** Manifests from release 0.1.0 have no UID. If `last` has none, assume that `desired` is the same model. */
function isSameModel(desired: SignedVersion, last: SignedVersion): boolean {
  return last.uid === undefined || desired.uid === last.uid
}

function formatSignedVersion({ version, created }: SignedVersion): string {
  return `version ${version}, signed ${created}`
}
