// Writes a container campaign's parameters into its model. Everything else in the file stays as it is.
import type { TensorDescriptor } from '#federation/trainer/descriptor.ts'
import type { Tensor } from '#util/safetensors/file.ts'
import { writeFloats } from '#util/safetensors/floats.ts'
import { ModelError } from '#training/errors.ts'
import { quote } from '#training/graph/graph.ts'
import { elementCount } from '#training/manifest.ts'
import { readVector } from '#training/onnx/publish.ts'
import { isFiniteAsFloat32 } from './roles.ts'
import type { TensorFile } from './tensor-file.ts'

/**
 * Returns the pieces of the new file. Throws ModelError.
 * @param parameters little-endian float32
 */
export function writeParameters(
  file: TensorFile,
  descriptor: TensorDescriptor,
  parameters: Uint8Array,
): readonly Uint8Array[] {
  const vector = readVector(parameters, descriptor)
  const trained = descriptor.parameters.map(({ name, shape, offset, dtype }): Tensor => {
    const stored = file.tensors.get(name)
    if (stored?.dtype !== dtype || stored.shape.join() !== shape.join()) {
      throw new ModelError(
        `tensor ${quote(name)} of type ${dtype} and shape [${shape.join(', ')}] is not in this model: it is not ` +
          'the file that the campaign started from',
      )
    }
    const data = writeFloats(dtype, vector.subarray(offset, offset + elementCount(shape)))
    if ((dtype === 'F16' || dtype === 'BF16') && !isFiniteAsFloat32(dtype, data)) {
      throw new ModelError(
        `tensor ${quote(name)} has grown beyond the range of ${dtype}, its type in the model's file; save the ` +
          'model in float32, or lower the learning rate',
      )
    }
    return { name, dtype, shape, data }
  })
  return file.replace(trained)
}
