// Downgrade protection. Versions of an EdgeModel are immutable and only increase, unless the hub signs a lower one more
// recently. A deleted and recreated EdgeModel starts again at version 1 with a new UID.
import type { ModelVersionManifest } from '#federation/artefact/manifest.ts'

import { ModelRefused } from './refusals.ts'

/** The manifest fields used to order versions. */
export type SignedVersion = Pick<ModelVersionManifest, 'uid' | 'version' | 'created' | 'model'>

/** @param last the node's installed version, or the last one before the model was removed */
export function refuseStepBack(last: SignedVersion | undefined, wanted: SignedVersion): void {
  if (!last || isSignedLater(wanted, last) || isHigher(wanted, last)) return
  if (!isOfSameModel(wanted, last)) {
    const models = `version ${wanted.version} belongs to a recreated or deleted EdgeModel (UID ${wanted.uid ?? 'unknown'})`
    throw new ModelRefused('VersionRollback', `${models}, and was not signed later than ${described(last)}`)
  }
  if (wanted.version < last.version) {
    const wish = `the desired version is ${wanted.version}, signed ${wanted.created}`
    throw new ModelRefused('VersionRollback', `${wish}, but this node has ${described(last)}`)
  }
  if (wanted.model.digest === last.model.digest) return
  const digests = `digest ${last.model.digest}, but the manifest declares ${wanted.model.digest}`
  throw new ModelRefused('VersionConflict', `version ${wanted.version} is loaded with ${digests}`)
}

/** Whether the desired version is an earlier version of the same model. */
export function isGoingBack(last: SignedVersion, wanted: SignedVersion): boolean {
  return isOfSameModel(wanted, last) && wanted.version < last.version
}

export function isSignedLater(one: SignedVersion, other: SignedVersion): boolean {
  return Date.parse(one.created) > Date.parse(other.created)
}

function isHigher(wanted: SignedVersion, last: SignedVersion): boolean {
  return isOfSameModel(wanted, last) && wanted.version > last.version
}

/** Hubs up to release 9a42cf6 did not sign a UID, so any successor of such a version may be the same model. */
function isOfSameModel(wanted: SignedVersion, last: SignedVersion): boolean {
  return last.uid === undefined || wanted.uid === last.uid
}

function described({ version, created }: SignedVersion): string {
  return `version ${version}, signed ${created}`
}
