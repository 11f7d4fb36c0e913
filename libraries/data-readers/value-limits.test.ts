import { expect, it } from 'vitest'

import type { ValueLimit } from '#federation/wire/generated/tributary.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import type { Dataset } from './dataset.ts'
import type { SplitIndices } from './sample-set.ts'
import { applyLimits, type LimitOptions } from './value-limits.ts'

/** Five rows of two columns. Row 1 has a code in column 1, and row 4 in its label. */
const ROWS = {
  path: 'rows',
  rows: 5,
  featureColumns: ['p', 'q'],
  features: Float32Array.of(1, 1, 1, -9999, 1, NaN, 500, 1, 1, 1),
  labels: Float32Array.of(0, 0, 0, 0, 999),
}
const windows = (order: string) => ({
  rows: 4,
  featureColumns: ['p', 'q', 'p', 'q'],
  window: { rows: 2, order },
  starts: sequentialIndices(4),
  labels: new Float32Array(4),
})
const limit = (place: number | undefined): ValueLimit => ({ place, minimum: -30, maximum: 30 })

function apply(changes: object, limits: ValueLimit[]): SplitIndices {
  const table = { ...ROWS, ...changes } as unknown as Dataset
  const training = sequentialIndices(table.rows - 1)
  return applyLimits(
    table,
    { training, heldOut: Uint32Array.of(table.rows - 1) },
    { limits, labels: 'Other', isIndependent: false },
  )
}

it.each([
  { name: 'a column', changes: {}, place: 1, kept: [0, 2, 3, 4] },
  { name: 'the label', changes: {}, place: undefined, kept: [0, 1, 2, 3] },
  { name: 'an array', changes: { featureSizes: [2] }, place: 0, kept: [0, 2, 4] },
  { name: 'a window', changes: windows('RowsFirst'), place: 1, kept: [2, 3] },
  { name: 'a transposed window', changes: windows('ColumnsFirst'), place: 1, kept: [2, 3] },
])('skips and counts the samples beyond the limit of $name', ({ changes, place, kept }) => {
  const { training, heldOut, report } = apply(changes, [limit(place)])
  expect([...training, ...heldOut]).toEqual(kept)
  expect(report?.skipped).toEqual({ absurdValue: { ...ROWS, ...changes }.rows - kept.length })
})

/** One column of 100 rows, with the last 20 held out. `extremes` replaces values, by row. */
function applyToColumn(
  extremes: Record<number, number>,
  options: Partial<LimitOptions>,
  rare: number[] = [],
): number {
  const features = Float32Array.from({ length: 100 }, (_, row) => extremes[row] ?? row % 10)
  const labels = features.map((_, row) => Number(rare.includes(row)))
  const table = { path: 'rows', rows: 100, featureColumns: ['p'], features, labels } as unknown as Dataset
  const all = sequentialIndices(100)
  const split: SplitIndices = { training: all.subarray(0, 80), heldOut: all.subarray(80) }
  const { report } = applyLimits(table, split, { labels: 'Classes', isIndependent: false, ...options })
  return report?.skipped.absurdValue ?? 0
}

const LIMITED = { limits: [limit(0)] }

it.each<[string, Parameters<typeof applyToColumn>, number]>([
  ['a repeated code', [{ 1: 255, 2: 255, 3: 255, 4: 255, 90: 255 }, LIMITED], 5],
  ['extremes that vary like measurements', [{ 1: 151, 2: 180, 3: 255, 4: 290 }, LIMITED], 0],
  ['a value that marks a rare class', [{ 1: 255, 2: 255, 3: 255 }, LIMITED, [1, 2, 50]], 1],
  ['a held-out code that no survey has seen', [{ 90: -9999 }, {}], 1],
  ['a held-out code that the training rows have too', [{ 5: -9999, 90: -9999 }, {}], 1],
  ['a frequent code, which stands for a missing value', [{ 85: -9999, 90: -9999, 95: -9999 }, {}], 0],
  ['a held-out value in a long tail', [{ 90: 900 }, {}], 0],
  ['a held-out code under a Rows guarantee', [{ 90: -9999 }, { isIndependent: true }], 0],
])('judges %s', (_name, input, skipped) => {
  expect(applyToColumn(...input)).toBe(skipped)
})

it('rejects a table in which most samples exceed a limit', () => {
  expect(() => apply({}, [{ place: 0, minimum: 2, maximum: 600 }])).toThrow(
    'most of its samples have a value',
  )
})
