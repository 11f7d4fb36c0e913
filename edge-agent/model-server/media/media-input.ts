// Describes the input of a model that takes images or recordings, from the description in the version's own file.
import { MAX_PIXELS } from '#data-readers/media/preprocessor.ts'
import { listInputs } from '#training/data/inputs.ts'
import type { AudioDescription, MediaDescription } from '#training/data/media.ts'

import type { ModelDescription } from '../runtime/messages.ts'
import { memoize } from '#util/memoize.ts'

/** A longer recording is rejected instead of being cut: its first seconds would hardly represent it. */
const MAX_SECONDS = 60
const IMAGE_TYPES = ['image/jpeg', 'image/png', 'image/webp', 'image/tiff', 'image/bmp']

export interface MediaInput {
  readonly name: string
  readonly type: 'float32' | 'uint8'
  /** -1 if the model takes any number of samples. */
  readonly batchSize: number
  readonly sampleShape: readonly number[]
  readonly media: MediaDescription
}

/** Returns undefined if the model takes no files. */
export const findMediaInput = memoize(({ inputs, data }: ModelDescription): MediaInput | undefined => {
  const { image, audio, name: described } = listInputs(data).find((entry) => entry.image ?? entry.audio) ?? {}
  const input = inputs.find(({ name }) => inputs.length === 1 || name === described)
  const values = countValues({ image, audio })
  if (values === undefined || !input) return undefined
  const { name, type } = input
  const [batchSize = 0, ...sampleShape] = input.shape
  // The hub has made the input fit. Only a file that it did not prepare can disagree with its description.
  const fits = sampleShape.reduce((product, size) => product * Math.max(size, 0), 1) === values
  if (!fits || (type !== 'float32' && type !== 'uint8')) return undefined
  return { name, type, batchSize, sampleShape, media: { image, audio } }
})

function countValues({ image, audio }: MediaDescription): number | undefined {
  return image ? image.height * image.width * image.channels : audio?.samples
}

export function getMaxSeconds({ samples, sampleRate }: AudioDescription): number {
  return Math.max(MAX_SECONDS, (2 * samples) / sampleRate)
}

/** The input's `parameters` in the model's metadata. */
export function describeMediaInput({ media: { image, audio } }: MediaInput): object {
  return audio
    ? { content_types: ['audio/wav', 'audio/flac', 'audio/mpeg'], audio, max_seconds: getMaxSeconds(audio) }
    : { content_types: IMAGE_TYPES, image, max_pixels: MAX_PIXELS }
}
