/*
 * Sample arrays, their validation, and batching. Short batches are padded with a real row of weight 0, because a model may compute
 * NaN from zeros. Labels are validated up front, because an out-of-range class would silently give zero loss.
 */
import { elementCount, type Label, type TrainingManifest, findNonFinite } from '../manifest.ts'

type IntegerRange = NonNullable<TrainingManifest['input']['integers']>[number]

export interface Samples {
  /** Inputs of all `count` samples, row-major. */
  x: Float32Array
  /** Labels of all `count` samples: class indices (Int32Array) or target values (Float32Array). */
  y: Float32Array | Int32Array
  count: number
  /** One positive weight per sample. Default: 1. */
  weights?: Float32Array | undefined
}

export interface Batch {
  x: Float32Array
  y: Float32Array | Int32Array
  weight: Float32Array
}

export function checkSamples(samples: Samples, manifest: TrainingManifest): void {
  const { count, x } = samples
  checkCount(count)
  checkLength('samples.x', x.length, count * rowSize(manifest.input.shape))
  // NaN is allowed in x: it marks a missing value, which the model may impute.
  for (const infinite of [Infinity, -Infinity]) throwIfNonFinite(x.indexOf(infinite), 'samples.x', x)
  for (const range of manifest.input.integers ?? []) checkIntegers({ field: 'x', values: x, count }, range)
  checkLabels(samples, manifest.label)
}

export function checkCount(count: number): void {
  if (!Number.isInteger(count) || count < 1)
    throw new RangeError(`samples.count is ${count}, expected at least 1`)
}

export function isIgnored(value: number, { ignores, type }: Pick<Label, 'ignores' | 'type'>): boolean {
  return ignores === true && (type === 'int32' ? value === -1 : Number.isNaN(value))
}

export function checkLabels({ y, count }: Pick<Samples, 'y' | 'count'>, label: Label): void {
  checkLength('samples.y', y.length, count * rowSize(label.shape))
  const isInteger = y instanceof Int32Array
  if (isInteger !== (label.type === 'int32')) {
    throw new TypeError(`samples.y is a ${y.constructor.name}, expected ${label.type} labels`)
  }
  const nonFinite = label.ignores ? [y.indexOf(Infinity), y.indexOf(-Infinity)] : [findNonFinite(y)]
  for (const at of nonFinite) throwIfNonFinite(at, 'samples.y', y)
  for (const range of label.integers ?? []) checkIntegers({ field: 'y', values: y, count }, range, label)
  const { classes } = label
  if (classes === undefined) return
  const at = y.findIndex((value) => (value < 0 || value >= classes) && !isIgnored(value, label))
  if (at >= 0) throw new RangeError(`samples.y[${at}] is ${y[at]}, expected a class from 0 to ${classes - 1}`)
}

const ELEMENT_BYTES = 4

/** `bytes` is the function that allocates each of the batch's buffers. */
export function newBatch(
  manifest: TrainingManifest,
  batchSize: number,
  bytes: (length: number) => ArrayBufferLike = (length) => new ArrayBuffer(length),
): Batch {
  const labels = bytes(ELEMENT_BYTES * batchSize * rowSize(manifest.label.shape))
  return {
    x: new Float32Array(bytes(ELEMENT_BYTES * batchSize * rowSize(manifest.input.shape))),
    y: manifest.label.type === 'int32' ? new Int32Array(labels) : new Float32Array(labels),
    weight: new Float32Array(bytes(ELEMENT_BYTES * batchSize)),
  }
}

/** Copies the given rows into the batch, and pads it. */
export function fillBatch(batch: Batch, { x, y, count }: Samples, rows: Uint32Array): void {
  copyRows(x, count, rows, batch.x)
  copyRows(y, count, rows, batch.y)
  padBatch(batch, rows.length)
}

/** Gives the first `rows` rows weight 1, and replaces the others with the first row at weight 0. */
export function padBatch({ x, y, weight }: Batch, rows: number): void {
  for (const values of [x, y]) {
    const size = values.length / weight.length
    for (let row = rows; row < weight.length; row++) values.copyWithin(row * size, 0, size)
  }
  weight.fill(1, 0, rows).fill(0, rows)
}

/** Copies rows of `values`, which has `count` rows, into the first rows of `into`. */
export function copyRows(
  values: Samples['y'],
  count: number,
  indices: Uint32Array,
  into: Samples['y'],
): void {
  const size = values.length / count
  for (let row = 0; row < indices.length; row++) {
    const index = indices[row] ?? 0
    if (size === 1) into[row] = values[index] ?? 0
    else into.set(values.subarray(index * size, (index + 1) * size), row * size)
  }
}

export function sequentialIndices(count: number): Uint32Array {
  return new Uint32Array(count).map((_, index) => index)
}

function rowSize(shape: readonly number[]): number {
  return elementCount(shape.slice(1))
}

function checkLength(field: string, length: number, want: number): void {
  if (length !== want) throw new RangeError(`${field} has ${length} elements, expected ${want}`)
}

/** @param at index of the non-finite value, or -1 if there is none */
function throwIfNonFinite(at: number, field: string, values: Float32Array | Int32Array): void {
  if (at >= 0) throw new RangeError(`${field}[${at}] is ${values[at]}, expected finite numbers`)
}

/** Validates the values of an integer input, such as token IDs. */
function checkIntegers(
  { field, values, count }: { field: 'x' | 'y'; values: Samples['y']; count: number },
  range: IntegerRange,
  label?: Label,
): void {
  const size = values.length / count
  for (let sample = 0; sample < count; sample++) {
    const start = sample * size + range.first
    for (let index = start; index < start + range.count; index++) {
      const value = values[index] ?? NaN
      if (Number.isInteger(value) && value >= range.minimum && value <= range.maximum) continue
      if (label && isIgnored(value, label)) continue
      throw new RangeError(
        `samples.${field}[${index}] is ${value}, expected an integer from ${range.minimum} to ${range.maximum}`,
      )
    }
  }
}
