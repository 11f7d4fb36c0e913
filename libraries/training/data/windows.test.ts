import { expect, it } from 'vitest'

import { getColumnIndex, formatValueName, listWindowValues } from './windows.ts'

it.each([
  { order: 'RowsFirst', want: ['a[-2]', 'b[-2]', 'a[-1]', 'b[-1]', 'a[0]', 'b[0]'] },
  { order: 'ColumnsFirst', want: ['a[-2]', 'a[-1]', 'a[0]', 'b[-2]', 'b[-1]', 'b[0]'] },
] as const)('lays out the values of a window (order: $order)', ({ order, want }) => {
  const window = { rows: 3, order }
  const values = listWindowValues(['a', 'b'], window)
  expect(values.map(({ column, before }) => formatValueName(column, before))).toEqual(want)
  expect(values.map((_, place) => ['a', 'b'][getColumnIndex(place, 2, window)])).toEqual(
    values.map(({ column }) => column),
  )
})

it('maps each value to its own column when there is no window', () => {
  expect([0, 1, 2].map((place) => getColumnIndex(place, 3))).toEqual([0, 1, 2])
})
