export type MediaRejection =
  | 'NotMedia'
  | 'UnsupportedFormat'
  | 'Corrupt'
  | 'TooLarge'
  | 'BitDepth'
  | 'MultipleFrames'
  | 'InvalidMask'

/**
 * The file is at fault. The message comes from a small fixed set, with nothing of the file but the name of its format,
 * so it may be counted, logged and sent.
 */
export class MediaError extends Error {
  override readonly name = 'MediaError'
  readonly reason: MediaRejection

  constructor(reason: MediaRejection, message: string) {
    super(message)
    this.reason = reason
  }
}
