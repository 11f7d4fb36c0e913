export interface Size {
  readonly height: number
  readonly width: number
}

export type Values = Float32Array | Int32Array | Uint8Array

export interface Decoded {
  /** Has `recordBytes` bytes. */
  readonly record: Uint8Array
  /** Images and masks: the size in the file, after EXIF rotation. */
  readonly size?: Size
  /** Audio: the recording in the file. */
  readonly recording?: { readonly sampleRate: number; readonly channels: number; readonly seconds: number }
}

export interface Measurement {
  /** Upper estimate of the memory that `decode` needs besides the file. */
  readonly workingBytes: number
  /** Audio: the length in the file. */
  readonly seconds?: number
}

/**
 * Turns a file into a fixed-size record, which is slow and can be cached, and a record into model values, which is fast.
 * Both are pure. A draw is a uint32 that selects the augmentation; without one, there is none.
 */
export interface Preprocessor {
  /** Equal ids make equal records of equal files. */
  readonly id: string
  readonly recordBytes: number
  /** Number of values that `toInput` writes. */
  readonly values: number
  /** Rejects with a MediaError if the file is at fault. */
  decode(bytes: Uint8Array): Promise<Decoded>
  /** Writes from index 0 of `into`. The record may have any alignment. Only images fit an integer array. */
  toInput(record: Uint8Array, into: Values, draw?: number): void
  /** 0 if the draw leaves the sample as in evaluation, 1 if it only flips it, undefined if it has many outcomes. */
  getVariant(draw: number | undefined): number | undefined
  /** How a recording was fitted to the model's length, if it was. */
  getAdjustment(record: Uint8Array): 'Cut' | 'Padded' | undefined
}

export interface InputPreprocessor extends Preprocessor {
  /** Reads only the header, and rejects like `decode` if that is at fault. */
  measure(bytes: Uint8Array): Promise<Measurement>
}

/** Admits a photograph of 50 megapixels, which takes 150 MB once decoded. */
export const MAX_PIXELS = 52_000_000
/** Callers should read no larger file into memory. */
export const MAX_MEDIA_BYTES = 128 * 1024 ** 2
