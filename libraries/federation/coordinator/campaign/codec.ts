// Validates and opens a campaign's encoded updates. The layout comes from the hub's compiler, never from a node.
import type { UpdateVerdict } from '#federation/aggregation/check-update.ts'
import { float32File } from '#federation/aggregation/float32-file.ts'
import { GRAM_LANES, sumLanes, type Kernels } from '#kernels/kernels.ts'
import type { OpenReader } from '#federation/aggregation/reader.ts'
import { openUpdate, updateSizeBound } from '#federation/codecs/codec.ts'
import type { UploadCodec } from '#federation/codecs/configuration.ts'
import { EncodingError } from '#federation/codecs/errors.ts'
import { updateLayout, type Layout } from '#federation/codecs/layout.ts'
import { openFile } from '#federation/codecs/source.ts'
import type { AttemptRecord, StartRecord } from '../store/records.ts'
import type { Round } from './round.ts'

const SLICE = 64 * 1024

/** What an upload is checked against. */
export interface UpdateFormat extends Pick<UpdateCodec, 'validateSize' | 'sumBytes' | 'checkFile'> {
  readonly type: UploadCodec['type'] | 'Int32'
}

/** A round that sums integers declares their number. Every word is valid, so only the size is checked. */
export function getUpdateFormat(
  campaign: { readonly codec: UpdateCodec },
  { attempt }: Pick<Round, 'attempt'>,
): UpdateFormat {
  const { sumLength } = attempt
  if (sumLength === undefined) return campaign.codec
  const sumBytes = sumLength * Int32Array.BYTES_PER_ELEMENT
  return {
    type: 'Int32',
    sumBytes,
    validateSize: (bytes) =>
      bytes === sumBytes
        ? undefined
        : `the update has ${bytes} bytes; the round sums ${sumLength} integers, which take ${sumBytes}`,
    checkFile: async () => Promise.resolve(undefined),
  }
}

/** The size of a masked update without its trailer, and of a group's sum. */
export function getMaskedBytes({ sumLength, base }: AttemptRecord): number {
  return sumLength === undefined ? base.size : sumLength * Int32Array.BYTES_PER_ELEMENT
}

/** The length for the round that is open or comes next. Undefined unless the campaign sums integers. */
export function getNewestSumLength({
  start,
  current,
}: {
  readonly start: StartRecord | undefined
  readonly current: Round | undefined
}): number | undefined {
  return current?.result?.nextSumLength ?? current?.attempt.sumLength ?? start?.sumLength
}

/** Leaves the key out of the records and messages of other campaigns. */
export function pickSumLength({ sumLength }: Pick<AttemptRecord, 'sumLength'>): { sumLength?: number } {
  return sumLength === undefined ? {} : { sumLength }
}

export class UpdateCodec {
  readonly type: UploadCodec['type']
  readonly #codec: UploadCodec
  readonly #layout: Layout

  /** @param sections the number of extra vectors that the strategy appends. Each has `trainableCount` values. */
  constructor(
    codec: UploadCodec,
    { tensors, trainableCount }: Pick<StartRecord, 'tensors' | 'trainableCount'>,
    sections: number,
  ) {
    this.type = codec.type
    this.#codec = codec
    this.#layout = updateLayout(tensors, new Array<number>(sections).fill(trainableCount))
  }

  /** Returns an error message if an update cannot have this size. */
  validateSize(bytes: number): string | undefined {
    const bound = updateSizeBound(this.#layout, this.#codec)
    if (bytes === bound || (bytes < bound && this.type !== 'Float32')) return undefined
    const qualifier = this.type === 'Float32' ? '' : 'at most '
    return `the update has ${bytes} bytes; ${this.#layout.length} values take ${qualifier}${bound} as ${this.type}`
  }

  /** Size of a zone sum, which is always float32 whatever the upload codec. */
  get sumBytes(): number {
    return this.#layout.length * Float32Array.BYTES_PER_ELEMENT
  }

  /** Decodes a spooled update and measures its norm. Returns undefined for Float32, which is checked during upload. */
  async checkFile(path: string, kernels: Kernels): Promise<UpdateVerdict | undefined> {
    if (this.type === 'Float32') return undefined
    try {
      const reader = await this.open(path, kernels)()
      const values = new Float32Array(Math.min(SLICE, this.#layout.length))
      const lanes = new Float64Array(GRAM_LANES)
      try {
        for (let start = 0; start < this.#layout.length; start += SLICE) {
          const slice = values.subarray(0, Math.min(SLICE, this.#layout.length - start))
          await reader.read(start, slice)
          kernels.addSquares(lanes, new Uint8Array(slice.buffer, 0, slice.byteLength), 0)
        }
      } finally {
        await reader.close()
      }
      return { ok: true, squaredNorm: sumLanes(lanes) }
    } catch (error) {
      if (error instanceof EncodingError) return { ok: false, detail: error.message }
      throw error
    }
  }

  open(path: string, kernels: Kernels): OpenReader {
    if (this.type === 'Float32') return float32File(path)
    return async () => openUpdate(await openFile(path), this.#layout, this.#codec, kernels)
  }
}
