// The Int8 and Int4 codecs. All trainable tensors share one step size, which minimizes the squared error for a given
// size. Values are quantized with subtractive dither (dither.ts) and entropy-coded using the magnitude expected from
// their row and column. Large matrices also get a separately coded low-rank part.
// Quantization is unbiased, with an error of at most half a step and 0.289 steps RMS. All-zero rows and columns stay
// zero. Output is deterministic for a given seed.
import type { CodedUpdate } from '#kernels/kernels.ts'
import type { UpdateReader } from '../aggregation/reader.ts'
import { BLOCK_LENGTH, containerSizeBound, splitByMatrix, writeContainer } from './container/container.ts'
import { Container, type Decoders } from './container/container-reader.ts'
import { ByteReader, ByteWriter } from './bytes.ts'
import { ditherAt } from './dither.ts'
import { flattenFrequencies, ZERO_CLASS } from './container/integers.ts'
import { EXACT, exactValues, type Layout, type Matrix, restoreExact } from './layout.ts'
import { chooseLowRank } from './container/low-rank-choice.ts'
import { fillProduct, type Product } from './container/low-rank.ts'
import { Magnitudes } from './container/magnitudes.ts'
import { blockReader, checkFinite } from './reader.ts'
import type { ByteSource } from './source.ts'

export interface Quantization {
  /** The step size divided by the RMS of the group's nonzero rows and columns. Relative L2 error ≈ 0.289 × step. */
  readonly step: number
  /** Maximum rank of the low-rank part, from 0 (disabled) to 32. */
  readonly rank: number
}

export const QUANTIZED_KIND = 1
/** `seed` must be 32 fresh random bits. Throws RangeError for a non-finite value or a wrong length. */
export function encodeQuantized(
  values: Float32Array,
  layout: Layout,
  quantization: Quantization,
  seed: number,
): Uint8Array {
  const steps = computeSteps(values, layout, quantization.step)
  const lowRanks = layout.matrices.map((matrix) => chooseLowRank(matrix, values, quantization.rank))
  const integers = new Int32Array(layout.length)
  forEachSlice({ layout, lowRanks, steps, length: layout.length }, ({ at, step, predicted }) => {
    for (let i = 0; i < predicted.length; i++) {
      const left = (values[at + i] as number) - (predicted[i] as number)
      integers[at + i] = step > 0 ? Math.floor(left / step + ditherAt(seed, at + i) + 0.5) : 0
    }
  })
  const isZero = (index: number, { group }: Matrix): boolean => group === EXACT || values[index] === 0
  const magnitudes = Magnitudes.estimate(layout, integers, isZero)
  const fields = new ByteWriter().uint32(seed)
  fields.float32s(steps).float32s(exactValues(layout, values))
  return writeContainer({
    kind: QUANTIZED_KIND,
    layout,
    fields: fields.finish(),
    lowRanks,
    magnitudes,
    integers,
  })
}

export function quantizedSizeBound(layout: Layout): number {
  return containerSizeBound(layout, fieldsSize(layout))
}

/** The reader owns the source. Only the factors, the tables and one decoded block stay in memory. */
export async function openQuantized(
  source: ByteSource,
  layout: Layout,
  kernels: Decoders = {},
): Promise<UpdateReader> {
  const expected = { kind: QUANTIZED_KIND, fieldsSize: fieldsSize(layout) }
  const container = await Container.open(source, layout, expected, kernels)
  const reader = new ByteReader(container.fields, 'the steps')
  const fields: Fields = {
    seed: reader.uint32(),
    steps: Float32Array.from({ length: layout.groups }, () => reader.scale()),
    exact: reader.float32s(layout.exactLength),
  }
  const update = toCodedUpdate(container, fields)
  return blockReader(source, layout.length, BLOCK_LENGTH, async (block, into) => {
    if (kernels.decodeValues) {
      const encoded = await container.readEncoded(block, into.length)
      if (await kernels.decodeValues(into, update, encoded)) return
    }
    for (let done = 0; done < into.length; done += BLOCK_LENGTH) {
      const own = into.subarray(done, done + BLOCK_LENGTH)
      await decodeValues(container, fields, block + done / BLOCK_LENGTH, own)
    }
  })
}

interface Fields {
  readonly seed: number
  readonly steps: Float32Array
  readonly exact: Float32Array
}

async function decodeValues(
  container: Container,
  { seed, steps, exact }: Fields,
  block: number,
  into: Float32Array,
): Promise<void> {
  const { layout, lowRanks } = container
  const integers = new Int32Array(into.length)
  const classes = await container.decode(block, integers)
  const start = block * BLOCK_LENGTH
  forEachSlice({ layout, lowRanks, steps, start, length: into.length }, ({ at, step, predicted }) => {
    for (let i = 0; i < predicted.length; i++) {
      const index = at - start + i
      const rest = ((integers[index] as number) - ditherAt(seed, at + i)) * step
      into[index] = classes[index] === ZERO_CLASS ? 0 : rest + (predicted[i] as number)
    }
  })
  restoreExact(layout, exact, { start, into })
  checkFinite(into, start)
}

function toCodedUpdate(container: Container, { seed, steps, exact }: Fields): CodedUpdate {
  const { layout, lowRanks, levels, factors, tables } = container
  const at = { levels: 0, factors: 0, exact: 0 }
  const matrices = layout.matrices.flatMap(({ offset, length, rows, columns, group }, index) => {
    const rank = lowRanks[index]?.rank ?? 0
    const isExact = group === EXACT
    const numbers = isExact ? at.exact : at.factors
    const fields = [offset, rows, columns, isExact ? -1 : rank, steps[group] ?? 0, at.levels, numbers]
    at.levels += rows + (rows > 1 ? columns : 0)
    at.factors += rank * (rows + columns)
    at.exact += isExact ? length : 0
    return fields
  })
  const frequencies = flattenFrequencies(tables)
  return { frequencies, matrices: Float64Array.from(matrices), levels, factors, exact, seed }
}

function fieldsSize({ groups, exactLength }: Layout): number {
  return 4 + 4 * groups + 4 * exactLength
}

interface Slices {
  readonly layout: Layout
  readonly lowRanks: readonly (Product | undefined)[]
  readonly steps: Float32Array
  readonly start?: number
  readonly length: number
}

interface Slice {
  /** Index of the first value. */
  readonly at: number
  readonly step: number
  /** The low-rank prediction for each value, or 0 without a low-rank part. */
  readonly predicted: Float64Array
}

const MAX_SLICE = 4096

function forEachSlice(slices: Slices, visit: (slice: Slice) => void): void {
  const { layout, lowRanks, steps, start = 0, length } = slices
  const buffer = new Float64Array(MAX_SLICE)
  for (const { matrix, index, from, at, count } of splitByMatrix(layout, start, length)) {
    const lowRank = lowRanks[index]
    for (let done = 0; done < count; done += MAX_SLICE) {
      const predicted = buffer.subarray(0, Math.min(MAX_SLICE, count - done))
      if (lowRank) fillProduct(lowRank, matrix.columns, from + done, predicted)
      else predicted.fill(0)
      visit({ at: start + at + done, step: steps[matrix.group] ?? 0, predicted })
    }
  }
}

function computeSteps(values: Float32Array, layout: Layout, share: number): Float32Array {
  if (values.length !== layout.length) {
    throw new RangeError(`there are ${values.length} values; the layout has ${layout.length}`)
  }
  const squares = new Float64Array(layout.groups)
  const counts = new Float64Array(layout.groups)
  for (const matrix of layout.matrices) {
    const { offset, length, group } = matrix
    let sum = 0
    for (let i = offset; i < offset + length; i++) sum += (values[i] as number) ** 2
    if (!Number.isFinite(sum)) throw nonFiniteError(values, offset)
    if (group === EXACT) continue
    squares[group] = (squares[group] as number) + sum
    counts[group] = (counts[group] as number) + countCoded(matrix, values)
  }
  return Float32Array.from(squares, (sum, group) => {
    const step = Math.fround(share * Math.sqrt(sum / Math.max(1, counts[group] as number)))
    return sum > 0 && step === 0 ? 2 ** -149 : step
  })
}

/** Counts the elements that are not in an all-zero row or column. Only these contribute to the error. */
function countCoded({ offset, rows, columns }: Matrix, values: Float32Array): number {
  const usedRows = new Uint8Array(rows)
  const usedColumns = new Uint8Array(columns)
  for (let row = 0, i = offset; row < rows; row++) {
    for (let column = 0; column < columns; column++, i++) {
      if (values[i] === 0) continue
      usedRows[row] = 1
      usedColumns[column] = 1
    }
  }
  const used = (flags: Uint8Array): number => flags.reduce((sum, flag) => sum + flag, 0)
  return used(usedRows) * (rows > 1 ? used(usedColumns) : columns)
}

function nonFiniteError(values: Float32Array, offset: number): RangeError {
  const index = values.findIndex((value, at) => at >= offset && !Number.isFinite(value))
  return new RangeError(`value ${index} is ${values[index]}; every value must be finite`)
}
