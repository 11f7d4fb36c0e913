// The SampleSource of a data set's files. If a file is neither cached nor readable any more, another sample from the
// same side of the split takes its place, so that a deletion does not fail the round.
import { createHash } from 'node:crypto'

import { toTrainingFailure } from '#federation/wire/training-failures.ts'
import { redactError } from '#util/redact-errors.ts'
import type { Labels, SampleContent, SampleRows, SampleSource } from '#training/runtime/sample-source.ts'

import { DatasetFailure } from '../dataset-failure.ts'
import { pickRows } from '../windows/select.ts'
import { type Records, forEachFile } from './records.ts'

/** How many samples after a lost one are searched for a substitute with the same labels. */
const NEIGHBORS = 256

type Use = (record: Uint8Array, row: number, sample: number) => void

/** The values of the model's other inputs. */
export interface FileColumns {
  /** One row for each file of the records. */
  readonly values: Float32Array
  readonly width: number
  /** How many of them precede the image or recording in a sample. */
  readonly before: number
}

const NO_COLUMNS: FileColumns = { values: new Float32Array(), width: 0, before: 0 }

export class FileSource implements SampleSource {
  readonly count: number
  readonly labels: Labels | undefined
  readonly weights: Float32Array | undefined
  readonly content: SampleContent
  /** Set by the split. */
  protectedGroups: Uint32Array | undefined
  people: Float64Array | undefined
  readonly #records: Records
  /** Each sample's file. */
  readonly #files: Uint32Array
  readonly #width: number
  readonly #columns: FileColumns
  readonly #isHeldOut: Uint8Array
  readonly #isLost: Uint8Array
  readonly #substitutes = new Map<number, number>()
  /** For each side of the split: all its samples before this one are lost. */
  readonly #firstLeft = [0, 0]

  /** @param labels one row per sample; absent if the files have masks */
  constructor(records: Records, files: Uint32Array, labels: Labels | undefined, columns = NO_COLUMNS) {
    const { codec } = records
    const getDigest = (file: number): Uint8Array => this.#getDigest(file)
    this.#columns = columns
    this.count = files.length
    this.labels = labels
    this.weights = records.files.weights && pickRows(records.files.weights, records.files.count, files)
    this.#records = records
    this.#files = files
    this.#width = (labels?.length ?? 0) / Math.max(1, files.length)
    this.#isHeldOut = new Uint8Array(files.length)
    this.#isLost = new Uint8Array(files.length)
    this.content = {
      preprocessing: codec.input.id,
      getDigest: (sample) => getDigest(this.#getFile(this.#resolve(sample))),
      getVariant: (draw) => codec.input.getVariant(draw),
      *listDigests() {
        for (const file of files) yield getDigest(file)
      },
      fillLabels: (samples, into, draws) => this.#fillLabels(samples, into, draws),
    }
  }

  /** Number of files that were lost since the scan. */
  get lost(): number {
    return this.#substitutes.size
  }

  setHeldOut(samples: Uint32Array): void {
    this.#isHeldOut.fill(0)
    for (const sample of samples) this.#isHeldOut[sample] = 1
  }

  readonly fill = async (samples: Uint32Array, into: SampleRows, draws?: Uint32Array): Promise<void> => {
    const { codec } = this.#records
    const { width, before } = this.#columns
    await this.#forEachRecord(samples, (record, row, sample) => {
      const start = row * (codec.input.values + width)
      const columns = this.#getColumns(this.#getFile(sample))
      into.x.set(columns.subarray(0, before), start)
      codec.writeInput(record, into.x, start + before, draws?.[row])
      into.x.set(columns.subarray(before), start + before + codec.input.values)
      if (this.labels) into.y.set(this.#getLabels(sample), row * this.#width)
      else codec.writeMask(record, into.y, row, draws?.[row])
    })
  }

  async #fillLabels(samples: Uint32Array, into: Labels, draws?: Uint32Array): Promise<void> {
    if (this.labels) {
      samples.forEach((sample, row) => into.set(this.#getLabels(this.#resolve(sample)), row * this.#width))
      return
    }
    await this.#forEachRecord(samples, (record, row) => {
      this.#records.codec.writeMask(record, into, row, draws?.[row])
    })
  }

  async #forEachRecord(samples: Uint32Array, use: Use): Promise<void> {
    const missed: number[] = []
    for (let row = 0; row < samples.length; row++)
      if (!this.#useCached(this.#resolve(samples[row] as number), row, use)) missed.push(row)
    if (missed.length === 0) return
    try {
      await forEachFile(missed, (row) => this.#useFile(samples[row] as number, row, use))
    } catch (error) {
      throw toTrainingFailure(error, redactError)
    }
  }

  #useCached(sample: number, row: number, use: Use): boolean {
    const record = this.#records.getCached(this.#getFile(sample))
    if (record) use(record, row, sample)
    return record !== undefined
  }

  async #useFile(wanted: number, row: number, use: Use): Promise<void> {
    for (;;) {
      const sample = this.#resolve(wanted)
      if (sample !== wanted && this.#useCached(sample, row, use)) return
      const { reason } = await this.#records.load(this.#getFile(sample), (record) => use(record, row, sample))
      if (!reason) return
      this.#replace(sample)
    }
  }

  /** Follows substitutes, which may be lost too, and shortens the chain. */
  #resolve(sample: number): number {
    let current = sample
    while (this.#isLost[current]) current = this.#substitutes.get(current) as number
    for (let lost = sample; lost !== current;) {
      const next = this.#substitutes.get(lost) as number
      this.#substitutes.set(lost, current)
      lost = next
    }
    return current
  }

  #replace(lost: number): void {
    if (this.#isLost[lost]) return
    this.#records.index.forget(this.#getFile(lost))
    const substitute = this.#findNeighbor(lost) ?? this.#findAny(lost)
    if (substitute === undefined) {
      const side = this.#isHeldOut[lost] ? 'held-out' : 'training'
      const problem = `all its ${side} files were deleted or damaged during the round`
      throw new DatasetFailure('DatasetUnreadable', this.#records.files.path, problem)
    }
    this.#isLost[lost] = 1
    this.#substitutes.set(lost, substitute)
  }

  #findNeighbor(lost: number): number | undefined {
    const labels = this.#getLabels(lost)
    for (let step = 1; step <= NEIGHBORS; step++) {
      const other = (lost + step) % this.count
      if (this.#canReplace(lost, other) && this.#getLabels(other).every((label, at) => label === labels[at]))
        return other
    }
    return undefined
  }

  #findAny(lost: number): number | undefined {
    const side = this.#isHeldOut[lost] as number
    let other = this.#firstLeft[side] as number
    while (other < this.count && !this.#canReplace(lost, other)) other += 1
    this.#firstLeft[side] = other
    return other < this.count ? other : undefined
  }

  #canReplace(lost: number, other: number): boolean {
    return other !== lost && !this.#isLost[other] && this.#isHeldOut[other] === this.#isHeldOut[lost]
  }

  /** Cached features depend on the columns too, so an edited row must not find those of its file. */
  #getDigest(file: number): Uint8Array {
    const digest = this.#records.index.getDigest(file)
    if (this.#columns.width === 0) return digest
    return createHash('sha256').update(digest).update(this.#getColumns(file)).digest()
  }

  #getColumns(file: number): Float32Array {
    const { values, width } = this.#columns
    return values.subarray(file * width, (file + 1) * width)
  }

  #getFile(sample: number): number {
    return this.#files[sample] as number
  }

  #getLabels(sample: number): Labels {
    return this.labels?.subarray(sample * this.#width, (sample + 1) * this.#width) ?? new Float32Array()
  }
}
