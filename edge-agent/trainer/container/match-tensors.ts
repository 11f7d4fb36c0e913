// Matches the tensors of a trainer's result with the model's by name and shape. A partial match is rejected, because the
// published model would load and predict wrongly. Messages for the status quote only the model's own names.
import type { TensorDescriptor } from '#federation/trainer/descriptor.ts'
import { isFloatDtype } from '#util/safetensors/floats.ts'
import type { TensorInfo } from '#util/safetensors/header.ts'

import { formatList } from '#util/text/shorten.ts'
import { InvalidResultError } from './failures.ts'

export interface Match<Tensor> {
  /** For each parameter and constant that the result has: its tensor, then its copies under tied names. */
  readonly found: ReadonlyMap<string, readonly Tensor[]>
  /** Tensors that the model lacks and that have no floating-point type, such as counters. */
  readonly ignored: readonly string[]
}

const MAX_LISTED = 3

const REMEDIES = {
  onnx: 'the ONNX file must have all tensors of the trainer under their own names: write it with tributary_fl.torch.export',
  safetensors: 'return exactly the tensors of the task, or save the initial weights from the same model',
}

export function matchTensors<Tensor extends TensorInfo>(
  { parameters, constants, tied, source }: TensorDescriptor,
  tensors: readonly Tensor[],
): Match<Tensor> {
  const shapes = new Map([...parameters, ...constants].map(({ name, shape }) => [name, shape]))
  const targets = new Map(tied.map(({ name, to }) => [name, to]))
  const found = new Map<string, Tensor[]>()
  const unknown: Tensor[] = []
  for (const tensor of tensors) {
    const name = targets.get(tensor.name) ?? tensor.name
    if (shapes.has(name)) found.getOrInsert(name, []).push(tensor)
    else unknown.push(tensor)
  }
  const missing = parameters.filter(({ name }) => !found.has(name)).map(({ name }) => name)
  const extra = unknown.filter(({ dtype }) => isFloatDtype(dtype)).map(({ name }) => name)
  if (missing.length + extra.length > 0) {
    const describe = (extraNames: string): string =>
      [
        ...(missing.length > 0
          ? [`it lacks ${missing.length} of the model's ${parameters.length} tensors (${listNames(missing)})`]
          : []),
        ...(extra.length > 0
          ? [`it has ${extra.length} floating-point tensors that the model lacks${extraNames}`]
          : []),
        REMEDIES[source],
      ].join('; ')
    throw new InvalidResultError(describe(''), describe(` (${listNames(extra)})`))
  }
  for (const [name, copies] of found) for (const copy of copies) checkShape(copy, shapes.get(name) ?? [])
  for (const { name } of parameters) for (const copy of found.get(name) ?? []) checkFloat(copy)
  return { found, ignored: unknown.map(({ name }) => name) }
}

function checkShape({ name, shape }: TensorInfo, expected: readonly number[]): void {
  if (shape.join() === expected.join()) return
  const problem = `tensor ${name} must have the shape [${expected.join(', ')}]`
  throw new InvalidResultError(problem, `${problem}, but has [${shape.join(', ')}]`)
}

function checkFloat({ name, dtype }: TensorInfo): void {
  if (!isFloatDtype(dtype))
    throw new InvalidResultError(`tensor ${name} has the type ${dtype}; expected F64, F32, F16 or BF16`)
}

export function listNames(names: readonly string[]): string {
  const shown = names.map((name) => name.slice(0, 100))
  return formatList(shown, MAX_LISTED, '…')
}
