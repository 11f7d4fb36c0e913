// What `tributary serve` needs from the place that its model comes from.
import type { BlobReference } from '#federation/wire/blob-files.ts'
import { ReasonedError } from '#util/errors.ts'

/** The version that a source wants served. */
export interface Offer {
  /** Changes whenever another attempt to install the version might end differently. */
  readonly revision: string
  readonly version: number
  /** The pointer's sequence; absent for a file. */
  readonly sequence?: number
  readonly manifest: BlobReference
  readonly model: BlobReference
  /** Whether the version may replace a later one. */
  readonly mayDowngrade: boolean
  readonly readManifest: (signal: AbortSignal) => Promise<Uint8Array>
  /** Writes the model file to `path`. Unfinished work is kept only in files whose names start with that of `path`. */
  readonly saveModel: (path: string, signal: AbortSignal) => Promise<void>
}

export interface Source {
  /** The offer that an earlier process accepted, if it is known without the source. */
  readonly lastOffer?: Offer | undefined
  readonly check: (signal: AbortSignal) => Promise<Offer>
}

type SourceReason =
  | 'PointerMissing'
  | 'PointerUntrusted'
  | 'PointerMismatch'
  | 'PointerReplayed'
  | 'FileRejected'

/** The source was reached, but offers nothing acceptable. */
export class OfferRejectedError extends ReasonedError<SourceReason> {
  override readonly name = 'OfferRejectedError'
}
