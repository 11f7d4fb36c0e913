// Converts a file, with its mask if it has one, into one record for the cache, and a record into the model's values.
import type { SkipReason } from '#federation/wire/reports/skipped.ts'
import type { Augmentation, MediaDescription } from '#training/data/media.ts'
import type { Labels } from '#training/runtime/sample-source.ts'

import { MediaError, type MediaRejection } from '../media/errors.ts'
import { createMaskPreprocessor, createPreprocessor } from '../media/media.ts'
import type { Decoded, Preprocessor } from '../media/preprocessor.ts'
import { IGNORED_CLASS } from '../table/classes.ts'
import type { EncodedFile } from './encoded-files.ts'
import type { MaskColors } from '../media/mask.ts'

/** The result of decoding a file. Its texts come from fixed sets, so they may leave the node. */
export interface FileVerdict {
  /** Absent if the file is usable. */
  readonly reason?: SkipReason | undefined
  readonly detail?: string | undefined
}

export interface MaskLabels {
  /** Absent if the values are not classes, as in a depth map. */
  readonly classes?: number | undefined
  readonly ignored?: readonly number[] | undefined
  readonly colors?: MaskColors | undefined
}

const REASONS: Record<MediaRejection, SkipReason> = {
  NotMedia: 'strayFile',
  UnsupportedFormat: 'unsupportedFile',
  Corrupt: 'brokenFile',
  TooLarge: 'oversizedFile',
  BitDepth: 'unsupportedFile',
  MultipleFrames: 'unsupportedFile',
  InvalidMask: 'invalidMask',
}
const WHITE = 255
const INVALID = -2

export class SampleCodec {
  readonly input: Preprocessor
  /** Equal ids make equal records and verdicts of equal files. */
  readonly id: string
  readonly recordBytes: number
  readonly #mask: Preprocessor | undefined
  /** The label of each mask value, IGNORED_CLASS or INVALID. */
  readonly #maskLabels: Int32Array
  readonly #hasColors: boolean

  constructor(media: MediaDescription, augmentation?: Augmentation, masks?: MaskLabels) {
    this.input = createPreprocessor(media, augmentation)
    this.#mask = masks && media.image && createMaskPreprocessor(media.image, augmentation, masks.colors)
    this.#maskLabels = listMaskLabels(masks ?? {})
    this.#hasColors = masks?.colors !== undefined
    this.id = JSON.stringify([this.input.id, this.#mask?.id, masks])
    this.recordBytes = this.input.recordBytes + (this.#mask?.recordBytes ?? 0)
  }

  /** Number of labels in a mask, or 0. */
  get maskValues(): number {
    return this.#mask?.values ?? 0
  }

  /** Returns a verdict if the file is at fault. */
  async decode({ bytes, mask }: EncodedFile): Promise<Decoded | FileVerdict> {
    const decoded = await this.input.decode(bytes).catch(toVerdict)
    if (!('record' in decoded) || !this.#mask || !mask) return decoded
    const classes = await this.#mask.decode(mask).catch(toVerdict)
    if (!('record' in classes)) return { reason: 'invalidMask', detail: classes.detail }
    const detail = this.#checkMask(decoded, classes)
    if (detail !== undefined) return { reason: 'invalidMask', detail }
    // It would teach nothing, but count as a sample.
    if (classes.record.every((value) => this.#maskLabels[value] === IGNORED_CLASS))
      return { reason: 'ignoredLabel' }
    return { ...decoded, record: Buffer.concat([decoded.record, classes.record]) }
  }

  /** Describes a usable record. */
  describe(record: Uint8Array): FileVerdict {
    return { detail: this.input.getAdjustment(record.subarray(0, this.input.recordBytes)) }
  }

  /** @param start the position of the first value in `into` */
  writeInput(record: Uint8Array, into: Float32Array, start: number, draw?: number): void {
    const { values, recordBytes } = this.input
    this.input.toInput(record.subarray(0, recordBytes), into.subarray(start, start + values), draw)
  }

  writeMask(record: Uint8Array, into: Labels, row: number, draw?: number): void {
    const labels = into.subarray(row * this.maskValues, (row + 1) * this.maskValues)
    this.#mask?.toInput(record.subarray(this.input.recordBytes), labels, draw)
    const ignored = labels instanceof Int32Array ? IGNORED_CLASS : NaN
    for (let at = 0; at < labels.length; at++) {
      const label = this.#maskLabels[labels[at] as number] as number
      labels[at] = label < 0 ? ignored : label
    }
  }

  #checkMask(image: Decoded, { size, record }: Decoded): string | undefined {
    if (size?.height !== image.size?.height || size?.width !== image.size?.width)
      return 'mask of another size than its image'
    if (!record.some((value) => this.#maskLabels[value] === INVALID)) return undefined
    if (this.#hasColors)
      return "mask with a color that has no class; list it, or add 255 to ignore in the EdgeModel's outputs to ignore all such pixels"
    return "mask with a value that is not a class; if it marks borders, add it to ignore in the EdgeModel's outputs"
  }
}

/** With two classes, white is class 1, as image editors save it. */
export function listMaskLabels({ classes = Infinity, ignored = [], colors }: MaskLabels): Int32Array {
  return Int32Array.from({ length: WHITE + 1 }, (_, value) => {
    if (ignored.includes(value)) return IGNORED_CLASS
    if (value < classes) return value
    return classes === 2 && value === WHITE && !colors ? 1 : INVALID
  })
}

export function toVerdict(error: unknown): FileVerdict {
  if (!(error instanceof MediaError)) throw error
  return { reason: REASONS[error.reason], detail: error.message }
}
