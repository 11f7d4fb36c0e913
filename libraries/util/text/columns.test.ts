import { expect, it } from 'vitest'
import { padColumns } from './columns.ts'

it.each([
  ['ASCII', 'pump', 4],
  ['Japanese', '温度センサー', 12],
  ['a combining accent', 'cafe\u0301', 4],
  ['an emoji of several code points', '👩\u200D🔧', 2],
  ['a sign of ambiguous width', '1 ± 2', 5],
  ['nothing', '', 0],
])('aligns a cell that holds %s', (_what, cell, width) => {
  const rows = [
    ['fourteen chars', 'a'],
    [cell, 'b'],
  ]
  const padding = ' '.repeat(14 - width)
  expect(padColumns(rows, 1)).toEqual(['fourteen chars a', `${cell}${padding} b`])
  expect(padColumns(rows, 1, () => true)).toEqual(['fourteen chars a', `${padding}${cell} b`])
})

it('widens a column for its widest cell, and accepts rows of other lengths', () => {
  expect(padColumns([['a', 'b'], ['温度'], ['c', 'd', 'e']], 2)).toEqual(['a     b', '温度', 'c     d  e'])
})
