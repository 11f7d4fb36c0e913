// Splits a model's tensors into the parameter vector and the constants, and describes both for the nodes.
import { TENSOR_DESCRIPTOR, type TensorDescriptor } from '#federation/trainer/descriptor.ts'
import type { Tensor } from '#util/safetensors/file.ts'
import { FloatDtype, readFloats } from '#util/safetensors/floats.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { ModelError } from '#training/errors.ts'
import { elementCount } from '#training/manifest.ts'
import { type AssignedTensor, assignRoles, isInVector, listWarnings } from './roles.ts'
import type { TensorFile } from './tensor-file.ts'

export interface DescribedTensors {
  readonly descriptor: TensorDescriptor
  readonly parameters: Float32Array
  readonly constants: readonly Tensor[]
  readonly warnings: readonly string[]
}

/** Throws ModelError if nothing is left to train. */
export function describeTensors(file: TensorFile, runningState: readonly string[]): DescribedTensors {
  const tensors = assignRoles(file, runningState)
  const problem = explainUntrainable(tensors)
  if (problem !== undefined) throw new ModelError(problem)
  const trainable = tensors.filter(({ role }) => role === 'trainable')
  const variable = [...trainable, ...tensors.filter(({ role }) => role === 'running state')]
  const parameters = new Float32Array(countElements(variable))
  let end = 0
  const entries = variable.map(({ name, shape, role, data, ...tensor }) => {
    const offset = end
    const dtype = FloatDtype.parse(tensor.dtype)
    end += elementCount(shape)
    readFloats(dtype, data, parameters.subarray(offset, end))
    return { name, shape: [...shape], offset, trainable: role === 'trainable', dtype }
  })
  const constants = tensors.filter((tensor) => !isInVector(tensor)).map(widen)
  const descriptor: TensorDescriptor = {
    format: TENSOR_DESCRIPTOR,
    version: 1,
    source: file.source,
    names: [...file.names],
    ordered: file.ordered,
    parameters: entries,
    parameterCount: parameters.length,
    trainableCount: countElements(trainable),
    constants: constants.map(({ name, shape, dtype, role }) => ({
      name,
      shape: [...shape],
      dtype,
      frozen: role === 'frozen',
    })),
    tied: [...file.tied].map(([name, to]) => ({ name, to })),
  }
  return { descriptor, parameters, constants, warnings: listWarnings(file, tensors, runningState) }
}

export function countElements(tensors: readonly Pick<Tensor, 'shape'>[]): number {
  return tensors.reduce((sum, { shape }) => sum + elementCount(shape), 0)
}

/** Returns undefined if there is a trainable tensor. */
export function explainUntrainable(tensors: readonly AssignedTensor[]): string | undefined {
  if (tensors.some(({ role }) => role === 'trainable')) return undefined
  const counts = [...Map.groupBy(tensors, ({ role }) => role)].map(
    ([role, { length }]) => `${role}: ${length}`,
  )
  return (
    `the model has no trainable tensor (${counts.join(', ') || 'it has no named weights'}); it needs a finite ` +
    'floating-point tensor that is neither frozen, a buffer nor matched by trainer.container.runningState'
  )
}

/** NumPy has no bfloat16, so trainers get float32 for both 16-bit types. */
function widen(tensor: AssignedTensor): AssignedTensor {
  const { dtype, data, shape } = tensor
  if (dtype !== 'F16' && dtype !== 'BF16') return tensor
  return {
    ...tensor,
    dtype: 'F32',
    data: toBytes(readFloats(dtype, data, new Float32Array(elementCount(shape)))),
  }
}
