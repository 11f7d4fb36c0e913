// Describes how a flat vector splits into tensors. Both sides know the layout, so it is never sent. Rows and columns
// differ greatly in magnitude. Codecs save more than one bit per value by modeling these differences.
import { product, sumBy } from '#util/sum.ts'

export interface Tensor {
  readonly shape: readonly number[]
  /** Tensors in a group share a quantization step. Groups are numbered consecutively from 0; EXACT is lossless. */
  readonly group: number
}

/** The lossless group. Running state uses it, because quantization could make a variance negative. */
export const EXACT = -1

/** A tensor viewed as `rows` × `columns` values at `offset`. A small tensor is treated as a single row. */
export interface Matrix {
  readonly offset: number
  readonly length: number
  readonly rows: number
  readonly columns: number
  readonly group: number
}

export interface Layout {
  readonly length: number
  readonly matrices: readonly Matrix[]
  readonly groups: number
  /** Number of values in EXACT tensors. */
  readonly exactLength: number
}

/** Per-row and per-column scales pay off only if each scale covers at least this many values. */
const MIN_VALUES_PER_SCALE = 16

/**
 * The layout of an update: parameters in graph descriptor order, then the strategy's extra sections. Trainable tensors
 * share one quantization step, each section has its own, and running state is exact.
 * @param sections section lengths. A section as long as the trainable parameters reuses their shapes.
 */
export function updateLayout(
  parameters: readonly { readonly shape: readonly number[]; readonly trainable: boolean }[],
  sections: readonly number[] = [],
): Layout {
  const tensors: Tensor[] = parameters.map(({ shape, trainable }) => ({
    shape,
    group: trainable ? 0 : EXACT,
  }))
  const trained = tensors.filter((tensor) => tensor.group === 0)
  const trainedLength = sumBy(trained, ({ shape }) => product(shape))
  for (const [index, length] of sections.entries()) {
    const group = index + 1
    const shapes = length === trainedLength ? trained.map(({ shape }) => shape) : [[length]]
    tensors.push(...shapes.map((shape) => ({ shape, group })))
  }
  return buildLayout(tensors)
}

export function buildLayout(tensors: readonly Tensor[]): Layout {
  let offset = 0
  const matrices = tensors.map(({ shape, group }): Matrix => {
    const length = product(shape)
    const start = offset
    offset += length
    return { offset: start, length, group, ...matrixShape(shape, length) }
  })
  return {
    length: offset,
    matrices,
    groups: 1 + Math.max(0, ...tensors.map(({ group }) => group)),
    exactLength: sumBy(matrices, ({ group, length }) => (group === EXACT ? length : 0)),
  }
}

/** Concatenates the values of the EXACT tensors. */
export function exactValues({ matrices, exactLength }: Layout, values: Float32Array): Float32Array {
  const exact = new Float32Array(exactLength)
  let at = 0
  for (const { group, offset, length } of matrices) {
    if (group !== EXACT) continue
    exact.set(values.subarray(offset, offset + length), at)
    at += length
  }
  return exact
}

/** Writes the EXACT values back into a slice that begins at index `start`. */
export function restoreExact(
  { matrices }: Layout,
  exact: Float32Array,
  slice: { readonly start: number; readonly into: Float32Array },
): void {
  const { start, into } = slice
  let at = 0
  for (const { group, offset, length } of matrices) {
    if (group !== EXACT) continue
    const first = Math.max(start, offset)
    const end = Math.min(start + into.length, offset + length)
    if (first < end) into.set(exact.subarray(at + first - offset, at + end - offset), first - start)
    at += length
  }
}

function matrixShape(shape: readonly number[], length: number): { rows: number; columns: number } {
  const rows = shape.length > 1 ? (shape[0] as number) : 1
  const columns = rows === 0 ? 0 : length / rows
  const isWorthScaling = length >= MIN_VALUES_PER_SCALE * (rows + columns)
  return isWorthScaling ? { rows, columns } : { rows: 1, columns: length }
}
