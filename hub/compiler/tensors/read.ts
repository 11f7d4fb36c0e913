// Tells the formats of model files apart by their content. File names say nothing: the hub stores files by digest.
import { open } from 'node:fs/promises'
import type { TensorDescriptor } from '#federation/trainer/descriptor.ts'
import { isSafetensors } from '#util/safetensors/header.ts'
import { ModelError } from '#training/errors.ts'
import { readOnnxFile } from './onnx-file.ts'
import { readSafetensorsFile } from './safetensors-file.ts'
import type { TensorFile } from './tensor-file.ts'

const SIGNATURE_BYTES = 256
const SAVE_WEIGHTS = 'tributary_fl.save(arrays, path)'
const FROM_PYTORCH = 'tributary_fl.torch.export(model, example, path) or tributary_fl.torch.save(model, path)'

/* eslint-disable no-control-regex -- file signatures contain control characters */
/** No ONNX file starts like one of these: its first byte is the tag of a ModelProto field. */
const FOREIGN_FORMATS = [
  { start: /^PK\x03\x04[^]{26}[^/]{1,200}?\.npy/, what: 'a NumPy .npz archive', writer: SAVE_WEIGHTS },
  {
    start: /^PK\x03\x04/,
    what: 'a ZIP archive, such as a PyTorch checkpoint (.pt, .pth) or a .keras file',
    writer: FROM_PYTORCH,
  },
  {
    start: /^\x80[\x02-\x05]/,
    what: 'a Python pickle, which can run code when it is loaded',
    writer: `${SAVE_WEIGHTS}, ${FROM_PYTORCH}`,
  },
  { start: /^\x93NUMPY/, what: 'a NumPy .npy array', writer: SAVE_WEIGHTS },
  {
    start: /^\x89HDF/,
    what: 'an HDF5 file, such as a Keras .h5 model',
    writer: `tf2onnx or ${SAVE_WEIGHTS}`,
  },
] as const
/* eslint-enable no-control-regex -- end of the signatures */

/** Throws ModelError for well-known formats that Tributary does not read. Anything else is taken for ONNX. */
export function detectFormat(bytes: Uint8Array): TensorDescriptor['source'] {
  if (isSafetensors(bytes)) return 'safetensors'
  const text = Buffer.from(bytes.subarray(0, SIGNATURE_BYTES)).toString('latin1')
  const found = FOREIGN_FORMATS.find(({ start }) => start.test(text))
  if (!found) return 'onnx'
  throw new ModelError(
    `the model is ${found.what}; expected an ONNX or safetensors file: write one with ${found.writer}`,
  )
}

/** Like `detectFormat`, and reads only the start of the file. */
export async function detectFileFormat(path: string): Promise<TensorDescriptor['source']> {
  await using file = await open(path)
  const { buffer, bytesRead } = await file.read(new Uint8Array(SIGNATURE_BYTES))
  return detectFormat(buffer.subarray(0, bytesRead))
}

/** Throws ModelError if the file is invalid, or if a trainer's tensors cannot be written into it by name. */
export function readTensorFile(bytes: Uint8Array): TensorFile {
  return detectFormat(bytes) === 'safetensors' ? readSafetensorsFile(bytes) : readOnnxFile(bytes)
}
