// Persists how much data a round read, so that a restarted pod trains on the same samples. Also persists where the
// held-out set begins, so that no sample is held out after it was trained on.
import * as z from 'zod'

import { writeDurably } from '#util/files/durable.ts'
import { describeNewerFormat } from '#util/files/format-version.ts'
import { tryReadRecord } from '#util/files/records.ts'

import { TrainingFailure } from '#federation/wire/training-failures.ts'

const Row = z.int().min(0)

export const Extent = z.strictObject({
  /** Identifies the data set. A record does not apply to any other source. */
  source: z.string(),
  /** The last row numbers read, for growing data sets. */
  ends: z.strictObject({ rows: Row, labels: Row.optional() }).optional(),
})
export type Extent = z.infer<typeof Extent>

const SampleRecord = z.strictObject({
  extent: Extent.optional(),
  /** The round for which a growing data set was read. */
  round: z.int().min(0).optional(),
  /** Where the held-out set begins, as a Unix time or in the data set's own time units. */
  border: z.number().optional(),
})
export type SampleRecord = z.infer<typeof SampleRecord>

const Versioned = z.looseObject({ formatVersion: z.int().min(1).optional() })

/** Treats a corrupt record as absent. Throws on a newer format: ignoring it could hold out training samples. */
async function readSampleRecord(file: string): Promise<SampleRecord> {
  const { formatVersion = 1, ...record } = (await tryReadRecord(file, Versioned)) ?? {}
  if (formatVersion > 1)
    throw new TrainingFailure('DiskUnusable', `${file}: ${describeNewerFormat(formatVersion)}`)
  return SampleRecord.safeParse(record).data ?? {}
}

export class SampleRecords {
  readonly #file: string | undefined
  readonly #cache = new Map<string | undefined, SampleRecord>()

  /** Without `file`, records are kept only in memory, one per simulated node. */
  constructor(file?: string) {
    this.#file = file
  }

  async load(device: string | undefined): Promise<SampleRecord> {
    const cached = this.#cache.get(device)
    if (cached || this.#file === undefined) return cached ?? {}
    return await readSampleRecord(this.#file)
  }

  /** Resolves once the record is on disk. A record with no split boundary and no row numbers is not written. */
  async save(device: string | undefined, record: SampleRecord): Promise<void> {
    const hasChanged = JSON.stringify(record) !== JSON.stringify(await this.load(device))
    const hasContent = record.border !== undefined || record.extent?.ends !== undefined
    if (this.#file !== undefined && hasChanged && hasContent)
      await writeDurably(this.#file, JSON.stringify(record))
    this.#cache.set(device, record)
  }
}
