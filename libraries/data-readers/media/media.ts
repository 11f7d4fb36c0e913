// Turns the bytes of an image or a recording into a model's input. Training and serving both go through here.
import type { Augmentation, MediaDescription } from '#training/data/media.ts'
import { createAudioPreprocessor } from './audio.ts'
import { createImagePreprocessor } from './image.ts'
import type { InputPreprocessor } from './preprocessor.ts'

export { createMaskPreprocessor } from './mask.ts'

/** Uses the entries of `augmentation` that apply to the medium; the operator rejects the others. */
export function createPreprocessor(
  { image, audio }: MediaDescription,
  augmentation: Augmentation = {},
): InputPreprocessor {
  if (image) return createImagePreprocessor(image, augmentation)
  if (audio) return createAudioPreprocessor(audio, augmentation)
  throw new TypeError('the description has neither image nor audio')
}
