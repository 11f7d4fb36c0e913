// The messages exchanged with the decoder thread.
import type { MediaDescription } from '#training/data/media.ts'

export interface DecoderRequest {
  /** `measure` reads only the file's header. */
  readonly kind: 'measure' | 'decode'
  readonly media: MediaDescription
  readonly type: 'float32' | 'uint8'
  readonly file: Uint8Array<ArrayBuffer>
}

export type DecoderReply =
  | { readonly kind: 'measured'; readonly workingBytes: number; readonly seconds?: number }
  | { readonly kind: 'decoded'; readonly values: Float32Array | Uint8Array; readonly isCut: boolean }
