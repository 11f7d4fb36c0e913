import { ReasonedError } from '#util/errors.ts'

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
export class MediaError extends ReasonedError<MediaRejection> {
  override readonly name = 'MediaError'
}

export const corrupt = (format: string): MediaError =>
  new MediaError('Corrupt', `truncated or corrupt ${format}`)
