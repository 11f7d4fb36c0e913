/* Exposes the frozen base weights as graph inputs, copying only when necessary. */
import { Tensor } from '../onnx/onnx-runtime.ts'

import { elementCount, type TrainingManifest } from '../manifest.ts'
import type { Tensors } from './feeds.ts'

/** Checks the size of the base weights. Copies them if they are misaligned or if shards need shared memory. */
export function prepareBaseWeights(
  { base, shards }: TrainingManifest,
  file: Uint8Array = new Uint8Array(),
): Uint8Array {
  const bytes = base?.bytes ?? 0
  if (file.length !== bytes) throw new RangeError(`base has ${file.length} bytes, expected ${bytes}`)
  const isAligned = file.byteOffset % Float32Array.BYTES_PER_ELEMENT === 0
  if (isAligned && (shards === 1 || file.buffer instanceof SharedArrayBuffer)) return file
  const shared = new Uint8Array(new SharedArrayBuffer(bytes))
  shared.set(file)
  return shared
}

export function baseTensors({ base }: TrainingManifest, { buffer, byteOffset }: Uint8Array): Tensors {
  const tensors: Tensors = {}
  for (const { name, type, shape, offset } of base?.tensors ?? []) {
    const place = [buffer, byteOffset + offset, elementCount(shape)] as const
    tensors[name] = new Tensor(
      type,
      type === 'int8' ? new Int8Array(...place) : new Float32Array(...place),
      shape,
    )
  }
  return tensors
}
