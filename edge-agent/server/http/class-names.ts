// Provides the virtual output `predict`. As in scikit-learn, it gives the name of each sample's top class.
import type { DataDescription } from '#training/data/data-description.ts'

import type { ModelDescription, TensorValue } from '../runtime/messages.ts'
import { InvalidOutputError, InvalidTensorError } from './json-tensors.ts'

export const PREDICT = 'predict'

/** Whether `predict` is available. A real model output with that name takes precedence. */
export function hasClassNames({ data, outputs }: Pick<ModelDescription, 'data' | 'outputs'>): boolean {
  return data?.classes !== undefined && !outputs.some(({ name }) => name === PREDICT)
}

/** Returns the requested outputs in request order, including `predict`. `outputs` must be all model outputs. */
export function withClassNames(
  outputs: readonly TensorValue[],
  names: readonly string[],
  { data = {} }: ModelDescription,
): TensorValue[] {
  const all = [...outputs, predictClassNames(outputs, data)]
  return names.flatMap((name) => all.filter((output) => output.name === name))
}

/** Finds the first output that holds either one score per class or the probability of the positive class. */
export function findClassOutput(
  outputs: readonly TensorValue[],
  { classes = [], threshold }: DataDescription,
): TensorValue | undefined {
  return outputs.find(({ type, shape }) => {
    const [, width = 1, ...others] = shape
    const isProbability = width === 1 && threshold !== undefined
    return type.startsWith('float') && others.length === 0 && (width === classes.length || isProbability)
  })
}

function predictClassNames(outputs: readonly TensorValue[], data: DataDescription): TensorValue {
  const { classes = [], threshold } = data
  const found = findClassOutput(outputs, data)
  if (!found) {
    const binaryHint = 'or one that ends in Sigmoid for two classes'
    throw new InvalidTensorError(
      `${PREDICT} needs an output with a score for each of the ${classes.length} classes, ${binaryHint}`,
    )
  }
  const numbers = found.data as Float32Array
  const [samples = 0, width = 1] = found.shape
  const names = Array.from({ length: samples }, (_, sample) => {
    const row = numbers.subarray(sample * width, (sample + 1) * width)
    if (row.some(Number.isNaN))
      throw new InvalidOutputError(`output ${found.name} is NaN for sample ${sample}`)
    const best = width === 1 ? Number((row[0] ?? 0) > (threshold ?? 0)) : row.indexOf(Math.max(...row))
    return classes[best] ?? ''
  })
  return { name: PREDICT, type: 'string', shape: [samples, 1], data: names }
}
