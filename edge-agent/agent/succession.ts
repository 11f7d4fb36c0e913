// Which version of a model may follow the one that a node has. Versions of one EdgeModel only go up and never change, unless the hub
// signs a lower one later. An EdgeModel that was deleted and made anew begins again at version 1, under another UID.
import type { ModelVersionManifest } from '#federation/artefact/manifest.ts'

import { ModelRefused } from './refusals.ts'

/** What versions are compared by. */
export type SignedVersion = Pick<ModelVersionManifest, 'uid' | 'version' | 'created' | 'model'>

/** @param last that the node has, or had when it gave the model up */
export function refuseStepBack(last: SignedVersion | undefined, wanted: SignedVersion): void {
  if (!last || isSignedLater(wanted, last) || isHigher(wanted, last)) return
  if (!isOfSameModel(wanted, last)) {
    const models = `version ${wanted.version} is of an EdgeModel that was made anew or is gone (UID ${wanted.uid ?? 'unknown'})`
    throw new ModelRefused('VersionRollback', `${models}, and was not signed later than ${described(last)}`)
  }
  if (wanted.version < last.version) {
    const wish = `version ${wanted.version} is wanted, signed ${wanted.created}`
    throw new ModelRefused('VersionRollback', `${wish}, and this node has ${described(last)}`)
  }
  if (wanted.model.digest === last.model.digest) return
  const digests = `digest ${last.model.digest}, and the manifest signs ${wanted.model.digest}`
  throw new ModelRefused('VersionConflict', `version ${wanted.version} is loaded with ${digests}`)
}

/** Whether the hub takes the node back to a version before. */
export function isGoingBack(last: SignedVersion, wanted: SignedVersion): boolean {
  return isOfSameModel(wanted, last) && wanted.version < last.version
}

export function isSignedLater(one: SignedVersion, other: SignedVersion): boolean {
  return Date.parse(one.created) > Date.parse(other.created)
}

function isHigher(wanted: SignedVersion, last: SignedVersion): boolean {
  return isOfSameModel(wanted, last) && wanted.version > last.version
}

/** Hubs until release 9a42cf6 signed no UID: whatever follows such a version may be of the same model. */
function isOfSameModel(wanted: SignedVersion, last: SignedVersion): boolean {
  return last.uid === undefined || wanted.uid === last.uid
}

function described({ version, created }: SignedVersion): string {
  return `version ${version}, signed ${created}`
}
