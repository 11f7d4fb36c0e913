// Reduces model outputs to one comparable value per sample: a class, a number, a string or a mask.
import { ANOMALY_SCORE, type DataDescription } from '#training/data/data-description.ts'

import type { TensorValue } from '../tensors.ts'
import { findMaskLayout, masksMatch, toMask } from './masks.ts'

export interface Prediction {
  /** The output's name. */
  readonly name: string
  readonly kind: 'class' | 'number' | 'text' | 'mask'
  /** Number of output elements per sample. For a mask, its pixels. */
  readonly width: number
  /** One value per sample. A mask has one class per pixel. */
  readonly values: Float64Array | Int16Array | readonly string[]
}

export interface BadRatio {
  readonly bad: number
  readonly total: number
}

/** Two numbers match if they differ by at most this fraction of the larger one. */
const TOLERANCE = 0.05

export function toPrediction({ name, type, shape, data }: TensorValue, threshold?: number): Prediction {
  const samples = shape[0] ?? 1
  const width = samples === 0 ? 1 : data.length / samples
  if (type === 'string') return { name, kind: 'text', width, values: joinRows(data as string[], width) }
  const isFloat = type.startsWith('float')
  const numbers = data as Float64Array
  if (width > 1) {
    const values = new Float64Array(samples)
    for (let sample = 0; sample < samples; sample++) values[sample] = argmax(numbers, sample * width, width)
    return { name, kind: 'class', width, values }
  }
  // Float64Array.from() would first copy the elements into a temporary array on the heap.
  const values = new Float64Array(numbers.length).map((_, index) =>
    Number((data as ArrayLike<unknown>)[index]),
  )
  if (!isFloat) return { name, kind: 'class', width, values }
  if (threshold === undefined) return { name, kind: 'number', width, values }
  const classes = values.map((value) => (Number.isNaN(value) ? NaN : Number(value > threshold)))
  return { name, kind: 'class', width, values: classes }
}

/** Counts the samples for which any output differs. NaN never matches. */
export function countDifferences(
  predictions: readonly Prediction[],
  others: readonly Prediction[],
): BadRatio {
  const pairs = predictions.map((one) => ({ one, other: others.find(({ name }) => name === one.name) }))
  const total = Math.max(
    0,
    ...pairs.flatMap(({ one, other }) => [countSamples(one), other ? countSamples(other) : 0]),
  )
  const isMatch = (sample: number) =>
    pairs.every(({ one, other }) => other && samplesMatch(one, other, sample))
  const bad = Array.from({ length: total }, (_, sample) => isMatch(sample)).filter((same) => !same).length
  return { bad, total }
}

/** A mask is one sample, however many pixels it has. Rollout gates assume that samples are independent. */
function countSamples({ kind, values, width }: Prediction): number {
  return kind === 'mask' ? values.length / width : values.length
}

function samplesMatch(one: Prediction, other: Prediction, sample: number): boolean {
  if (one.kind !== 'mask' && other.kind !== 'mask')
    return valuesMatch(one.kind, one.values[sample], other.values[sample])
  const getMask = ({ values, width }: Prediction) =>
    (values as Int16Array).subarray(sample * width, (sample + 1) * width)
  return one.kind === other.kind && masksMatch(getMask(one), getMask(other))
}

function valuesMatch(kind: Prediction['kind'], a?: number | string, b?: number | string): boolean {
  if (kind !== 'number') return a !== undefined && a === b
  const one = Number(a)
  const other = Number(b)
  return one === other || Math.abs(one - other) <= TOLERANCE * Math.max(Math.abs(one), Math.abs(other))
}

/** Returns NaN if any element is NaN. */
function argmax(numbers: ArrayLike<number | bigint>, start: number, length: number): number {
  let best = start
  for (let index = start; index < start + length; index++) {
    if (Number.isNaN(numbers[index])) return NaN
    if ((numbers[index] ?? 0) > (numbers[best] ?? 0)) best = index
  }
  return best - start
}

function joinRows(texts: readonly string[], width: number): readonly string[] {
  if (width === 1) return texts
  const samples = Array.from({ length: texts.length / width }, (_, sample) => sample * width)
  return samples.map((start) => JSON.stringify(texts.slice(start, start + width)))
}

/** An anomaly detector predicts only its class, or nothing if it has no threshold. A forecast predicts every step. */
export function toPredictions(outputs: readonly TensorValue[], data: DataDescription = {}): Prediction[] {
  if (!data.anomaly) return outputs.map((output) => toDescribedPrediction(output, data))
  const { threshold } = data.anomaly
  const scores = threshold === undefined ? [] : outputs.filter(({ name }) => name === ANOMALY_SCORE)
  return scores.map((output) => toPrediction(output, threshold))
}

function toDescribedPrediction(output: TensorValue, data: DataDescription): Prediction {
  // Several values of a sample are not the scores of classes, so each is compared by itself.
  if (data.holds === 'Values' && output.type.startsWith('float'))
    return toPrediction({ ...output, shape: [output.data.length, 1] })
  const layout = findMaskLayout(output, data)
  if (!layout) return toPrediction(splitSteps(output, data), data.threshold)
  const values = toMask(output, layout, data.threshold)
  return { name: output.name, kind: 'mask', width: layout.height * layout.width, values }
}

/** Gives each step of a forecast its own row: one number, or one score per class. Other outputs stay as they are. */
export function splitSteps(
  output: TensorValue,
  { steps = 1, classes, threshold }: DataDescription,
): TensorValue {
  const { type, shape, data } = output
  if (steps === 1 || !type.startsWith('float')) return output
  const isOnePerStep = shape.slice(1).reduce((product, size) => product * size, 1) === steps
  if (!classes || threshold !== undefined || isOnePerStep) return { ...output, shape: [data.length, 1] }
  const { length } = classes
  const rows = { ...output, shape: [data.length / length, length] }
  const axes = shape.slice(1).join()
  // With as many steps as classes, the shape does not tell which axis has the classes.
  if (steps === length) return output
  if (axes === [steps, length].join()) return rows
  if (axes !== [length, steps].join()) return output
  const scores = data as Float32Array
  const transposed = scores.map((_, index) => {
    const within = index % (steps * length)
    return scores[index - within + (within % length) * steps + Math.floor(within / length)] ?? NaN
  })
  return { ...rows, data: transposed }
}
