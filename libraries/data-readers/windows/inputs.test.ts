import { describe, expect, it } from 'vitest'

import { concatenateStarts, createInputReader, gatherInputs } from './inputs.ts'
import { buildSamples } from './samples.ts'
import { selectSamples } from './select.ts'

/** Row `r` has the values `first + r` and `-(first + r)`. */
function cut(rows: number, window: { rows: number; order: 'RowsFirst' | 'ColumnsFirst' }, first = 1) {
  const features = new Float32Array(2 * rows).map((_, at) => (first + (at >> 1)) * (at % 2 ? -1 : 1))
  return buildSamples(
    { rows, featureColumns: ['a', 'b'], features, labels: new Float32Array(rows) },
    { window },
  )
}

describe('windows', () => {
  it.each([
    { order: 'RowsFirst', expected: [3, -3, 4, -4, 1, -1, 2, -2] },
    { order: 'ColumnsFirst', expected: [3, 4, -3, -4, 1, 2, -1, -2] },
  ] as const)('are selected without copying rows, and read as $order', ({ order, expected }) => {
    const table = cut(4, { rows: 2, order })
    const selected = selectSamples(table, Uint32Array.of(2, 0))
    expect(selected.features).toBe(table.features)
    expect([...gatherInputs(selected)]).toEqual(expected)
  })

  it('hold each row once, however much they overlap', () => {
    const table = cut(20_000, { rows: 1024, order: 'RowsFirst' })
    expect([table.rows, table.features.length]).toEqual([18_977, 40_000])
    const last = createInputReader(table)(table.rows - 1)
    expect([last.length, last[0], last.at(-1)]).toEqual([2048, 18_977, -20_000])
  })

  it('keep their values when tables are concatenated', () => {
    const window = { rows: 2, order: 'RowsFirst' } as const
    const one = cut(3, window)
    const other = cut(2, window, 7)
    const features = Float32Array.of(...one.features, ...other.features)
    const whole = { ...one, rows: 3, features, ...concatenateStarts([one, other]) }
    expect([...gatherInputs(whole)]).toEqual([...gatherInputs(one), ...gatherInputs(other)])
  })
})
