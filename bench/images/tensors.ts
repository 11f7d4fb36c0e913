// Compares the tensor that a network receives, after decoding and the model's own normalization, with torchvision's.
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'

import { createPreprocessor } from '#data-readers/media/media.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { InferenceSession, Tensor } from '#training/onnx/onnx-runtime.ts'

const REFERENCE = '.tensor'

/** `model` only flattens its input. Returns the largest difference for each image of `folder`. */
export async function compareTensors(model: Uint8Array, image: object, folder: string): Promise<number[]> {
  const prepared = applyDataSettings(model, JSON.stringify({ image }))
  const description = descriptionIn(prepared)?.image
  if (!description) throw new Error('the prepared model describes no image')
  const preprocessor = createPreprocessor({ image: description })
  const session = await InferenceSession.create(prepared)
  const { channels, height, width } = description
  const pixels = new Float32Array(preprocessor.values)
  const feeds = { [session.inputNames[0] ?? '']: new Tensor(pixels, [1, channels, height, width]) }
  const differences: number[] = []
  for (const name of (await readdir(folder)).filter((each) => !each.endsWith(REFERENCE))) {
    const { record } = await preprocessor.decode(await readFile(join(folder, name)))
    preprocessor.toInput(record, pixels)
    const ours = Object.values(await session.run(feeds))[0]?.data as Float32Array
    const theirs = new Float32Array(Uint8Array.from(await readFile(join(folder, name + REFERENCE))).buffer)
    differences.push(
      theirs.reduce((most, value, at) => Math.max(most, Math.abs(value - (ours[at] ?? NaN))), 0),
    )
  }
  await session.release()
  return differences
}
