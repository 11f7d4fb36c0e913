/** Why a file cannot be used, with a short text for each reason. */
export const MEDIA_REJECTIONS = {
  NotMedia: 'not an image or a recording',
  UnsupportedFormat: 'unsupported format',
  Corrupt: 'truncated or corrupt',
  TooLarge: 'too large',
  BitDepth: 'wrong bit depth',
  MultipleFrames: 'animated or multi-page',
  InvalidMask: 'not a mask of class indices',
} as const
export type MediaRejection = keyof typeof MEDIA_REJECTIONS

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
