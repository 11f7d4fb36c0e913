// What a node writes down of its samples before a round trains on them. How far the data went: a pod that restarts trains the round on the
// same samples. Where the held-out part begins: nothing is held out after it was trained on.
import { z } from 'zod'

import { writeDurably } from '#federation/durable.ts'
import { describeNewerFormat } from '#federation/format-version.ts'

import { TrainingFailure } from './failures.ts'
import { readRecord } from './record.ts'

const Row = z.int().min(0)

export const Extent = z.strictObject({
  /** What tells data sets apart: what is said of one says nothing of another. */
  source: z.string(),
  /** Numbers of the last rows, where the data grow. */
  ends: z.strictObject({ rows: Row, labels: Row.optional() }).optional(),
})
export type Extent = z.infer<typeof Extent>

const SampleRecord = z.strictObject({
  extent: Extent.optional(),
  /** That data were read for which grow. */
  round: z.int().min(0).optional(),
  /** Unix time, or whatever the data set counts from. */
  border: z.number().optional(),
})
export type SampleRecord = z.infer<typeof SampleRecord>

const Marked = z.looseObject({ formatVersion: z.int().min(1).optional() })

/** A damaged record counts as absent. One of a newer release does not: samples that were trained on would be held out. */
async function readSampleRecord(file: string): Promise<SampleRecord> {
  const { formatVersion = 1, ...record } = (await readRecord(file, Marked)) ?? {}
  if (formatVersion > 1)
    throw new TrainingFailure('DiskUnusable', `${file}: ${describeNewerFormat(formatVersion)}`)
  return SampleRecord.safeParse(record).data ?? {}
}

export class SampleRecords {
  readonly #file: string | undefined
  readonly #known = new Map<string | undefined, SampleRecord>()

  /** @param file absent: nothing outlives the process, which may then have data of several devices */
  constructor(file?: string) {
    this.#file = file
  }

  async of(device: string | undefined): Promise<SampleRecord> {
    const known = this.#known.get(device)
    if (known || this.#file === undefined) return known ?? {}
    return await readSampleRecord(this.#file)
  }

  /** On the disk when it resolves, if it says anything. */
  async keep(device: string | undefined, record: SampleRecord): Promise<void> {
    const isNews = JSON.stringify(record) !== JSON.stringify(await this.of(device))
    const saysAnything = record.border !== undefined || record.extent?.ends !== undefined
    if (this.#file !== undefined && isNews && saysAnything)
      await writeDurably(this.#file, JSON.stringify(record))
    this.#known.set(device, record)
  }
}
