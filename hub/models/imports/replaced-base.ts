// Keeps a campaign from replacing an imported version with a result that was trained from older weights. Pure.
import { RequestError } from '#federation/coordinator/errors.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { Model } from '../stored-model.ts'

/** The campaign can never publish again. */
export const BASE_REPLACED = 'BaseReplaced'

/** @param baseVersion the version that the campaign started from */
export function assertBaseIsCurrent(model: Model, baseVersion: number): void {
  const current = model.base?.version ?? 0
  const started = `the campaign started from version ${baseVersion}`
  const root = findImportedAncestor(model.lineage, current)
  if (root > baseVersion) {
    const remedy = 'its result is not published; recreate the FederatedRound to train the new file'
    const message = `${started}, and the imported version ${root} has replaced it: ${remedy}`
    throw new RequestError('conflict', BASE_REPLACED, message)
  }
  const { candidate } = model.rollout?.state ?? {}
  const passed = Math.max(current, baseVersion, ...(model.rollout?.outcome?.refused ?? []))
  const pending = model.versions.findLast(
    ({ version, campaign }) =>
      campaign === '' && version > baseVersion && (version > passed || version === candidate),
  )
  if (!pending) return
  const outcome = 'its result is published only if that version is rolled back or rejected'
  const message = `${started}, and the imported version ${pending.version} is being rolled out: ${outcome}`
  throw new RequestError('unavailable', 'ImportPending', message)
}

/** Follows the parents of a version back to a file that the user supplied. Returns 0 if a parent is lost. */
function findImportedAncestor(lineage: readonly VersionRecord[], from: number): number {
  let parent: string | undefined
  for (const { version, digest, parentDigest, campaign } of lineage.toReversed()) {
    if (version !== from && digest !== parent) continue
    if (campaign === '') return version
    parent = parentDigest
  }
  return 0
}
