// What outputs say of each sample, as little as tells whether others say the same: the best class where there are several
// numbers or a threshold, else the number or the text itself.
import type { DataDescription } from '#training/data/data-description.ts'

import type { TensorValue } from './model-jobs.ts'

export interface Prediction {
  /** Of the output. */
  readonly name: string
  readonly kind: 'class' | 'number' | 'text'
  /** Elements of the output a sample. */
  readonly width: number
  /** One a sample. */
  readonly values: Float64Array | readonly string[]
}

export interface Share {
  readonly bad: number
  readonly total: number
}

/** Numbers that differ by no more than this share of the larger one are alike. */
const TOLERANCE = 0.05

export function predictionOf({ name, type, shape, data }: TensorValue, threshold?: number): Prediction {
  const samples = shape[0] ?? 1
  const width = samples === 0 ? 1 : data.length / samples
  if (type === 'string') return { name, kind: 'text', width, values: rows(data as string[], width) }
  const isFloat = type.startsWith('float')
  const numbers = data as Float64Array
  if (width > 1) {
    const best = (_: unknown, sample: number) =>
      bestOf(numbers.subarray(sample * width, (sample + 1) * width))
    return { name, kind: 'class', width, values: Float64Array.from({ length: samples }, best) }
  }
  // from() would first copy the elements into an array on the heap.
  const values = new Float64Array(numbers.length).map((_, index) =>
    Number((data as ArrayLike<unknown>)[index]),
  )
  if (!isFloat) return { name, kind: 'class', width, values }
  if (threshold === undefined) return { name, kind: 'number', width, values }
  const classes = values.map((value) => (Number.isNaN(value) ? NaN : Number(value > threshold)))
  return { name, kind: 'class', width, values: classes }
}

/** Samples of which any output says something else. What is not a number is like nothing. */
export function differences(predictions: readonly Prediction[], others: readonly Prediction[]): Share {
  const pairs = predictions.map((prediction) => ({
    ...prediction,
    other: others.find(({ name }) => name === prediction.name)?.values ?? [],
  }))
  const total = Math.max(0, ...pairs.flatMap(({ values, other }) => [values.length, other.length]))
  const isAlike = (sample: number) =>
    pairs.every(({ kind, values, other }) => alike(kind, values[sample], other[sample]))
  const bad = Array.from({ length: total }, (_, sample) => isAlike(sample)).filter((same) => !same).length
  return { bad, total }
}

function alike(kind: Prediction['kind'], a?: number | string, b?: number | string): boolean {
  if (kind !== 'number') return a !== undefined && a === b
  const [one, other] = [Number(a), Number(b)]
  return one === other || Math.abs(one - other) <= TOLERANCE * Math.max(Math.abs(one), Math.abs(other))
}

/** NaN where one of them is no number. */
function bestOf(numbers: ArrayLike<number | bigint>): number {
  let best = 0
  for (let index = 0; index < numbers.length; index++) {
    if (Number.isNaN(numbers[index])) return NaN
    if ((numbers[index] ?? 0) > (numbers[best] ?? 0)) best = index
  }
  return best
}

function rows(texts: readonly string[], width: number): readonly string[] {
  if (width === 1) return texts
  const samples = Array.from({ length: texts.length / width }, (_, sample) => sample * width)
  return samples.map((start) => JSON.stringify(texts.slice(start, start + width)))
}

/** Of all outputs. */
export function predictionsOf(outputs: readonly TensorValue[], data?: DataDescription): Prediction[] {
  return outputs.map((output) => predictionOf(output, data?.threshold))
}
