// A version's .tflite form is a fixed function of its ONNX file (training/tflite/recipe.ts), so only that file travels.
import { isSafetensors } from '#util/safetensors/header.ts'
import { applyRecipe, FORM_KEY, readOmission } from '#training/tflite/recipe.ts'
import { readRecord } from '#training/tflite/quantized/record.ts'
import { formatVerdictLine } from '#training/tflite/quantized/verdict.ts'

/**
 * Returns undefined if the version has no such form. Check the result against the signed digest.
 * @throws ModelError if the recipe is damaged or comes from a newer release
 */
export function extractTflite(onnx: Uint8Array): Uint8Array | undefined {
  return isSafetensors(onnx) ? undefined : applyRecipe(onnx, FORM_KEY)
}

/** Returns why a model that was imported from a .tflite file has no such form. */
export function readTfliteOmission(onnx: Uint8Array): string | undefined {
  return isSafetensors(onnx) ? undefined : readOmission(onnx)
}

/** Returns a line for the user if the file is a version of a quantized source. */
export function describeQuantizedForm(onnx: Uint8Array, name: string): string[] {
  const verdict = readRecord(onnx)?.verdict
  return verdict ? [formatVerdictLine(verdict, name)] : []
}
