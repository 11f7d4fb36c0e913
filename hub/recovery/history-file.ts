// A model's history.json: the UID that owns its versions, the highest version number, and the lost versions.
import { join } from 'node:path'
import * as z from 'zod'
import { ImportEntry, VersionOrigin } from '#federation/artifact/origin.ts'
import { VersionRecord } from '#federation/coordinator/store/records.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'

/** Only `digest` and `size` are set in records of 0.2.0. */
const AdmittedSource = z.object({
  digest: z.string(),
  size: z.number(),
  origin: VersionOrigin.optional(),
  parameterCount: z.number().optional(),
  untrained: VersionRecord.shape.untrained,
  /** Only for a promoted version. */
  provenance: VersionRecord.pick({
    parentDigest: true,
    metrics: true,
    coverage: true,
    participants: true,
    samples: true,
    privacy: true,
  }).optional(),
})
export type AdmittedSource = z.infer<typeof AdmittedSource>

const HistoryRecord = z.object({
  formatVersion: z.literal(1),
  /** The UID that versions are signed for. Adoption by a restored object does not change it. Empty until assigned. */
  uid: z.string(),
  /** Increases when `fingerprint` changes. A higher revision in the status proves that this volume is stale. */
  revision: z.int(),
  fingerprint: z.string(),
  /** The highest version that was ever published, even if it is lost. */
  highest: z.int(),
  /** Versions in the EdgeModel's status that the hub does not have. */
  lost: z.array(z.object({ version: z.int(), digest: z.string(), createdMs: z.number() })),
  /** The lost version that the fleet serves. The model is frozen until this version is recovered. */
  awaited: z.int().optional(),
  /** Adopted versions whose rejection no status confirms. The user may have retried these versions since. */
  doubtfulRejections: z.array(z.int()).optional(),
  /** The last 20 versions recovered from nodes. */
  recovered: z.array(z.int()).optional(),
  /** The admitted source file, with its data description. */
  source: AdmittedSource.optional(),
  /** Every file and spec.source that the model has dealt with, oldest first. Absent in records of 0.2.0. */
  imports: z.array(ImportEntry).optional(),
  /** The last spec.source, if it was rejected although the model has versions. */
  rejectedSource: z
    .object({
      sourceId: z.string(),
      message: z.string(),
      memoryBytes: z.number().optional(),
      digest: z.string().optional(),
    })
    .optional(),
  /** UID of an earlier EdgeModel whose trained versions are on nodes. Cleared when the user adopts or discards them. */
  disputedUid: z.string().optional(),
  /** When the operator found that the EdgeModel no longer exists. */
  orphanedAtMs: z.number().optional(),
  /** True once the orphaned model's grace period has expired. */
  isRetired: z.boolean().optional(),
})
export type HistoryRecord = z.infer<typeof HistoryRecord>

const EMPTY_RECORD: HistoryRecord = {
  formatVersion: 1,
  uid: '',
  revision: 0,
  fingerprint: '',
  highest: 0,
  lost: [],
}

/** Changes stay in memory until `save`, so a full disk cannot interrupt a recovery halfway. */
export class HistoryFile {
  readonly #path: string
  #record = EMPTY_RECORD
  #saved = JSON.stringify(EMPTY_RECORD)

  constructor(modelDirectory: string) {
    this.#path = join(modelDirectory, 'history.json')
  }

  /** The file is missing on volumes from releases up to 0.2.0. */
  async load(): Promise<void> {
    this.#record = (await readRecord(this.#path, HistoryRecord)) ?? EMPTY_RECORD
    this.#saved = JSON.stringify(this.#record)
  }

  get record(): Readonly<HistoryRecord> {
    return this.#record
  }

  update(changes: Partial<HistoryRecord>): void {
    this.#record = { ...this.#record, ...changes }
  }

  async save(): Promise<void> {
    const text = JSON.stringify(this.#record)
    if (text === this.#saved) return
    await writeRecord(this.#path, this.#record)
    this.#saved = text
  }
}
