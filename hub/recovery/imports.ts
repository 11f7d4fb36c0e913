// Keeps a model's list of imports complete across data loss and adoption. Changes stay in memory until history.save().
// The list is on the hub's volume, in the status and in the nodes' signed manifests, and survives the loss of any two.
import type { ImportEntry } from '#federation/artifact/origin.ts'
import {
  findSourceEntry,
  findVersionWithFile,
  getPlannedSourceId,
  limitImports,
  listImports,
  listImportsOf,
  mergeImports,
} from '../models/imports/lineage.ts'
import type { Model } from '../models/stored-model.ts'
import type { StoredVersion } from './inventory.ts'
import { getHighestVersion } from './lost-versions.ts'

/** Beyond this, the records of the versions still identify the imported files. */
const MAX_RECORDED = 1_000

export function recordImports(model: Model, entries: readonly ImportEntry[]): void {
  const imports = limitImports(mergeImports(listImports(model), entries), MAX_RECORDED)
  if (imports.length > 0) model.history.update({ imports })
}

/** The imports that the manifests of one lineage prove, oldest first. */
export function listImportsOnNodes(onNodes: readonly StoredVersion[], uid: string): ImportEntry[] {
  const manifests = onNodes.map(({ manifest }) => manifest).filter((manifest) => manifest.uid === uid)
  return mergeImports(...manifests.sort((a, b) => a.version - b.version).map(listImportsOf))
}

/** Adds what the status and the nodes know, either of which may be ahead of the volume. */
export function recoverImports(model: Model, onNodes: readonly StoredVersion[]): void {
  const { record, reported } = model.known
  const { imports = [], rejectedSource } = reported.uid === record.uid ? reported : {}
  recordImports(model, [...imports, ...listImportsOnNodes(onNodes, record.uid)])
  const sourceId = getPlannedSourceId(model.plan)
  // Reading the source again could find a tag that has moved since.
  if (rejectedSource?.sourceId === sourceId && record.rejectedSource?.sourceId !== sourceId)
    model.history.update({ rejectedSource })
  seedImports(model)
}

/** Releases up to 0.2.0 recorded no imports, but their source was immutable: the planned one is the first. */
export function seedImports(model: Model): void {
  const sourceId = getPlannedSourceId(model.plan)
  if (sourceId === undefined || getHighestVersion(model.known) === 0 || listImports(model).length > 0) return
  const first = model.lineage.find(({ version }) => version === 1)
  const { source = first } = model.history.record
  if (!first || source?.digest !== first.digest) {
    recordImports(model, [{ sourceId }])
    return
  }
  const digest = model.plan.digest || (model.plan.data === '' ? first.digest : undefined)
  recordImports(model, [{ sourceId, digest, version: 1 }])
}

/**
 * Marks the source of the adopting object as dealt with. The adopted record may be incomplete, so a source that looks
 * new could still be a file that was trained long ago.
 */
export function recordAdoptedSource(adopted: Model, { plan, history }: Model): void {
  seedImports(adopted)
  const sourceId = getPlannedSourceId(plan)
  if (sourceId === undefined || findSourceEntry(adopted, sourceId)) return
  if (adopted.history.record.rejectedSource?.sourceId === sourceId) return
  const { source } = history.record
  const digest = source?.origin?.digest ?? plan.digest
  const version = findVersionWithFile(adopted, digest) ?? findVersionWithFile(adopted, source?.digest ?? '')
  const found = version !== undefined && { ...(digest !== '' && { digest }), version, duplicate: true }
  recordImports(adopted, [{ sourceId, ...found }])
}

/** Whether the entries show that version 1 was another file than this one. */
export function contradictsFirstFile(imports: readonly ImportEntry[], digest: string | undefined): boolean {
  const first = imports.find(({ version, duplicate }) => version === 1 && !duplicate)?.digest
  return first !== undefined && digest !== undefined && first !== digest
}
