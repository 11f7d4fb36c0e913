import { createReadStream } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import path from 'node:path'
import { buffer } from 'node:stream/consumers'

import { detectFormat } from '#hub/compiler/tensors/read.ts'
import { withFileErrors, readBounded } from '#util/files/bounded.ts'
import { isSafetensors } from '#util/safetensors/header.ts'
import { type ExternalDataRef, inlineExternalData } from '#training/onnx/external-data.ts'
import { type Model, ModelError, readModel } from '#training/index.ts'
import { DEFAULT_LIMITS } from '#training/onnx/read.ts'
import { isTflite } from '#training/tflite/file/model.ts'
import { importTflite } from '#training/tflite/import.ts'

export async function readModelFile(file: string): Promise<Model> {
  return readModel(await readModelBytes(file))
}

/** Returns an ONNX model as a single file, with its external data inlined. A .tflite file is imported. */
export async function readModelBytes(file: string): Promise<Uint8Array> {
  const bytes = await readAnyModelBytes(file)
  if (!isSafetensors(bytes)) return bytes
  throw new ModelError(
    `${file} is a safetensors file, which has no graph; use it as it is with trainer.type Container, or export an ` +
      'ONNX file with tributary_fl.torch.export',
  )
}

/** Like `readModelBytes`, but also accepts safetensors. */
export async function readAnyModelBytes(file: string): Promise<Uint8Array> {
  const bytes = await readBounded(file, DEFAULT_LIMITS.bytes)
  if (detectFormat(bytes) === 'safetensors') return bytes
  if (!isTflite(bytes)) return inlineExternalData(bytes, (place) => readExternalData(file, place))
  const { onnx, notes } = importTflite(bytes)
  for (const note of notes) process.stderr.write(`TensorFlow Lite import: ${note}\n`)
  return onnx
}

/** The model is untrusted, so external data is read only from regular files inside the model's directory. */
async function readExternalData(
  model: string,
  { location, offset, length }: ExternalDataRef,
): Promise<Buffer<ArrayBuffer>> {
  const file = path.join(path.dirname(model), location)
  const [folder, real] = await withFileErrors(file, 'read', () =>
    Promise.all([realpath(path.dirname(model)), realpath(file)]),
  )
  if (!real.startsWith(path.join(folder, path.sep))) {
    throw new ModelError(
      `the model's external data file ${JSON.stringify(location)} is outside the model's directory`,
    )
  }
  const found = await withFileErrors(file, 'read', () => stat(real))
  if (!found.isFile()) throw new ModelError(`${file} is not a file`)
  if (found.size < offset + length) {
    throw new ModelError(`${file} has ${found.size} bytes; the model needs ${offset + length}`)
  }
  if (length === 0) return Buffer.alloc(0)
  const part = { start: offset, end: offset + length - 1 }
  return withFileErrors(file, 'read', () => buffer(createReadStream(real, part)))
}
