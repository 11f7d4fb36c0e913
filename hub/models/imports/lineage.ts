// Answers whether a model has seen a file or a spec.source before. Pure.
//
// Each import is recorded in four places: its version's record, history.json, the EdgeModel's status, and the signed
// manifests of later versions. Any one of them prevents a revert or a restore from importing the file again.
import { getSourceId, type ImportEntry } from '#federation/artifact/origin.ts'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { HistoryRecord } from '../../recovery/history-file.ts'

type Version = Pick<VersionRecord, 'version' | 'origin' | 'imports'>

export interface Lineage {
  /** Including pruned versions, oldest first. */
  readonly lineage: readonly VersionRecord[]
  readonly history: { readonly record: Pick<HistoryRecord, 'imports' | 'lost'> }
}

/** Returns undefined if the plan has no source. */
export function getPlannedSourceId(plan: CheckedModelPlan): string | undefined {
  const { storageUri, digest, sourceRevision: revision, sourceForce: force, sourceScaling: scaling } = plan
  return storageUri === '' ? undefined : getSourceId({ storageUri, digest, revision, force, scaling })
}

/** The imports that a version's record or manifest proves: the earlier ones, then its own. */
export function listImportsOf({ version, origin, imports = [] }: Version): ImportEntry[] {
  if (!origin) return imports
  const { sourceId, digest } = origin
  return [...imports, { ...(sourceId !== undefined && { sourceId }), digest, version }]
}

/** Oldest first. Of equal entries, the first keeps its place. */
export function mergeImports(...lists: readonly (readonly ImportEntry[] | undefined)[]): ImportEntry[] {
  const entries = lists.flatMap((list) => list ?? [])
  const byKey = new Map(entries.map((each) => [`${each.sourceId} ${each.digest} ${each.version}`, each]))
  return [...byKey.values()]
}

/** history.json is written after the version, so after a crash only the newest version has its import. */
export function listImports({ history, lineage }: Lineage): ImportEntry[] {
  const newest = lineage.at(-1)
  return mergeImports(history.record.imports, newest && listImportsOf(newest))
}

/** Always keeps the first entry: it is the untrained file, which a revert is most likely to name. */
export function limitImports(imports: readonly ImportEntry[], limit: number): ImportEntry[] {
  return imports.length <= limit ? [...imports] : [...imports.slice(0, 1), ...imports.slice(1 - limit)]
}

export function findSourceEntry(model: Lineage, sourceId: string): ImportEntry | undefined {
  return listImports(model).findLast((each) => each.sourceId === sourceId)
}

/** Whether the version has this file, as supplied or in a published form. A withheld form is another version's file. */
export function hasFile(
  version: Pick<VersionRecord, 'digest' | 'origin' | 'tflite' | 'quantization'>,
  digest: string,
): boolean {
  const form = version.quantization?.offered === false ? undefined : version.tflite
  return [version, version.origin, form].some((file) => file?.digest === digest)
}

/** Returns the newest version that has this file. The version may be pruned or lost. */
export function findVersionWithFile(model: Lineage, digest: string): number | undefined {
  const others = [...model.history.record.lost, ...listImports(model)].filter(
    (each) => each.digest === digest,
  )
  const files = [...model.lineage.filter((each) => hasFile(each, digest)), ...others]
  const numbers = files.flatMap((each) => each.version ?? [])
  return numbers.length === 0 ? undefined : numbers.reduce((a, b) => Math.max(a, b))
}
