// The job that extracts a version's .tflite form from its ONNX file.
import { readFile } from 'node:fs/promises'
import { extractTflite, readTfliteOmission } from '#federation/artifact/tflite-form.ts'
import type { ExtractedTflite } from '#federation/coordinator/compiler.ts'
import { readRecord } from '#training/tflite/quantized/record.ts'
import type { WriteOutput } from './output.ts'

export async function extractTfliteForm(model: string, output: WriteOutput): Promise<ExtractedTflite> {
  const onnx = await readFile(model)
  const tflite = extractTflite(onnx)
  const form = tflite ? { file: await output(tflite) } : { omission: readTfliteOmission(onnx) }
  return { ...form, quantization: readRecord(onnx)?.verdict }
}
