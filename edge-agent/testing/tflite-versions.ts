// Signed versions that have a .tflite form.
import { computeDigest } from '#util/digest.ts'
import { withMetadata } from '#training/onnx/proto/metadata.ts'
import { FORM_KEY, writeRecipe } from '#training/tflite/recipe.ts'

import { publish, type Published, type PublishOptions, scalingModel } from './published-models.ts'

/** Unless `options.model` is given, the ONNX form is a scaling model that merely carries `tflite`. */
export function publishTflite(version: number, tflite: Uint8Array, options: PublishOptions = {}): Published {
  const model =
    options.model ?? withMetadata(scalingModel(version), FORM_KEY, writeRecipe([{ bytes: tflite }]))
  const signed = {
    tflite: { digest: computeDigest(tflite), size: tflite.length },
    created: new Date(Date.UTC(2026, 0, version)).toISOString(),
    ...options.signed,
  }
  return publish({ ...options, version, model, signed })
}
