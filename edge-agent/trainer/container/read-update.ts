// Validates the model that a trainer wrote and subtracts the global model from it.
import type { FileHandle } from 'node:fs/promises'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { readHeader } from '#util/safetensors/file.ts'
import { isFloatDtype, readFloats, writeFloats } from '#util/safetensors/floats.ts'
import { SafetensorsError } from '#util/safetensors/header.ts'

import { InvalidResultError } from './failures.ts'
import {
  countElements,
  type FileTensor,
  type GlobalModel,
  readRaw,
  readValues,
  SLICE,
} from './global-model.ts'
import { listNames, matchTensors } from './match-tensors.ts'

export interface TrainedUpdate {
  readonly update: Float32Array
  /** They quote only the model's own names. */
  readonly notes: string[]
}

/** @param update has one value for each parameter, and is overwritten */
export async function readUpdate(
  model: GlobalModel,
  file: FileHandle,
  update: Float32Array,
): Promise<TrainedUpdate> {
  try {
    const tensors = (await readHeader(file)).tensors.map((tensor) => ({ ...tensor, file }))
    const { found, ignored } = matchTensors(model.descriptor, tensors)
    await subtract(model, found, update)
    const notes = await checkConstants(model, found)
    if (update.every((value) => value === 0)) notes.push('the trainer returned the model unchanged')
    if (ignored.length > 0)
      notes.push(`ignored ${ignored.length} integer or boolean tensors of the trainer that the model lacks`)
    return { update, notes }
  } catch (error) {
    if (error instanceof SafetensorsError) throw new InvalidResultError(`output is invalid: ${error.message}`)
    throw error
  }
}

type Found = ReadonlyMap<string, readonly FileTensor[]>

async function subtract(model: GlobalModel, found: Found, update: Float32Array): Promise<void> {
  const { parameters, parameterCount } = model.descriptor
  const buffer = new Float32Array(Math.min(SLICE, parameterCount))
  for (const { name, offset } of parameters) {
    const [trained, ...copies] = found.get(name) as [FileTensor, ...FileTensor[]]
    const length = countElements(trained)
    for (let first = 0; first < length; first += SLICE) {
      const count = Math.min(SLICE, length - first)
      const [after, before] = await Promise.all([
        readValues(trained, first, update.subarray(offset + first, offset + first + count)),
        readValues(model.get(name), first, buffer.subarray(0, count)),
      ])
      if (!subtractInPlace(after, before))
        throw new TrainingFailure(
          'TrainingDiverged',
          `the trainer's tensor ${name} is not finite in float32: lower the learning rate, or check the node's data`,
        )
    }
    for (const copy of copies) {
      if (await isUnchanged(copy, trained)) continue
      throw new InvalidResultError(
        `tensors ${trained.name} and ${copy.name} are tied in the model's file, but differ`,
      )
    }
  }
}

/** Returns false unless all differences are finite. */
function subtractInPlace(after: Float32Array, before: Float32Array): boolean {
  const values = after
  // Stays 0 unless a value is NaN or infinite. This avoids a branch for each element.
  let nanCheck = 0
  for (let i = 0; i < values.length; i++) {
    const value = Math.fround((after[i] as number) - (before[i] as number))
    values[i] = value
    nanCheck += value * 0
  }
  return nanCheck === 0
}

async function checkConstants(model: GlobalModel, found: Found): Promise<string[]> {
  const discarded: string[] = []
  for (const { name, frozen } of model.descriptor.constants) {
    const [returned] = found.get(name) ?? []
    if (!returned || (await isUnchanged(returned, model.get(name)))) continue
    // The other tensors were trained to fit a value that the published model would not have.
    if (frozen && isFloatDtype(returned.dtype))
      throw new InvalidResultError(
        `tensor ${name} is frozen in the model's file, but changed: freeze it in the trainer too`,
      )
    discarded.push(name)
  }
  if (discarded.length === 0) return []
  return [
    `${discarded.length} tensors that are not averaged, such as counters, keep their initial values: ${listNames(discarded)}`,
  ]
}

/** A trainer may hold a floating-point tensor in a narrower type, so rounding to that type is no change. */
async function isUnchanged(tensor: FileTensor, original: FileTensor): Promise<boolean> {
  const length = countElements(tensor)
  for (let first = 0; first < length; first += SLICE) {
    if (!(await isSameSlice(tensor, original, first, Math.min(SLICE, length - first)))) return false
  }
  return true
}

async function isSameSlice(
  tensor: FileTensor,
  original: FileTensor,
  first: number,
  count: number,
): Promise<boolean> {
  const { dtype } = tensor
  const bytes = await readRaw(tensor, first, count)
  const originalBytes = await readRaw(original, first, count)
  if (dtype === original.dtype && Buffer.compare(bytes, originalBytes) === 0) return true
  if (!isFloatDtype(dtype) || !isFloatDtype(original.dtype)) return false
  const expected = readFloats(original.dtype, originalBytes, new Float32Array(count))
  const values = readFloats(dtype, bytes, new Float32Array(count))
  // NumPy has no bfloat16, so the type in the result may be wider than the trainer's.
  return (['F32', 'F16', 'BF16'] as const).some((held) => {
    const rounded = readFloats(held, writeFloats(held, expected), new Float32Array(count))
    return values.every((value, i) => value === rounded[i] || Object.is(value, rounded[i]))
  })
}
