// The column of sample weights. Readers return it as the last value of each row, so that every format supports it.
import { type Diagnosis, quote } from './diagnosis.ts'
import { MismatchError } from './errors.ts'
import type { Rows } from './table.ts'

/** Within these limits, float32 holds a batch's total weight, its reciprocal, and the square of a weighted gradient. */
const WEIGHT = { min: 1e-30, max: 1e12 }

export const NO_WEIGHT: Diagnosis = {
  what: 'has no number, but is the weightColumn',
  remedies: ['give each row a weight, or 0 to skip it'],
}

/** Appends the weight column, if there is one, to the names that a reader is asked for. */
export function withWeightColumn(
  labels: readonly string[],
  weightColumn: string | undefined,
): readonly string[] {
  if (weightColumn === undefined) return labels
  if (labels.includes(weightColumn))
    throw new MismatchError(`weightColumn ${quote(weightColumn)} is also the label; name another column`)
  return [...labels, weightColumn]
}

/** Moves the last value of each row of `table[part]` into `weights`. A weight too small for float32 sums becomes 0. */
export function takeWeights(
  table: Rows,
  part: 'labels' | 'features',
  weightColumn: string | undefined,
): Rows {
  if (weightColumn === undefined) return table
  if (table.arrays?.has(weightColumn))
    throw new MismatchError(
      `weightColumn ${quote(weightColumn)} is an array; name a column with one number per row`,
    )
  const values = table[part]
  const { rows } = table
  const width = rows === 0 ? 0 : values.length / rows - 1
  const others = new Float32Array(rows * width)
  const weights = new Float32Array(rows)
  for (let row = 0; row < rows; row++) {
    const start = row * (width + 1)
    const weight = values[start + width] as number
    others.set(values.subarray(start, start + width), row * width)
    weights[row] = weight >= 0 && weight < WEIGHT.min ? 0 : weight
  }
  const featureColumns = part === 'features' ? table.featureColumns.slice(0, -1) : table.featureColumns
  return { ...table, featureColumns, [part]: others, weights }
}

export const isUsableWeight = (weight: number): boolean => weight > 0 && weight <= WEIGHT.max

/** The message leaves the node, so it quotes no weight. */
export function checkWeights(weights: Float32Array | undefined, weightColumn = ''): void {
  if (!weights || weights.length === 0) return
  const title = `weightColumn ${quote(weightColumn)}`
  const wrong = weights.reduce((count, weight) => count + Number(!(weight >= 0 && weight <= WEIGHT.max)), 0)
  if (wrong > 0) {
    throw new MismatchError(
      `${title} is missing, negative or above 1e12 for ${wrong} of ${weights.length} samples; correct or rescale the weights, or use 0 to skip a sample`,
    )
  }
  if (weights.every((weight) => weight === 0))
    throw new MismatchError(`${title} is 0 for all ${weights.length} samples; give some a positive weight`)
}
