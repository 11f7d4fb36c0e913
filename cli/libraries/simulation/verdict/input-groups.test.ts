import { expect, it } from 'vitest'
import type { DataDescription } from '#training/data/data-description.ts'
import { listInputGroups } from './input-groups.ts'

const columns = [{ name: 'a' }, { name: 'b' }]
const window = { rows: 2, order: 'RowsFirst' } as const
const padded = [{ name: 'list', padding: { mask: 'mask' } }, { name: 'mask' }, { name: 'b' }]
const inputs = [
  { name: 'now', columns: [{ name: 'b' }] },
  { name: 'past', columns, window },
]

it.each<
  [string, DataDescription | undefined, Record<string, number[]>, { sizes?: number[]; parts?: string[] }]
>([
  ['no description', undefined, { 'input 1': [0], 'input 2': [1] }, {}],
  ['a window of unnamed columns', { window }, { 'input 1': [0, 2], 'input 2': [1, 3] }, {}],
  ['a window by rows', { columns, window }, { a: [0, 2], b: [1, 3] }, {}],
  [
    'a window by columns',
    { columns, window: { rows: 2, order: 'ColumnsFirst' } },
    { a: [0, 1], b: [2, 3] },
    {},
  ],
  ['a list with its mask', { columns: padded }, { list: [0, 1, 2, 3], b: [4] }, { sizes: [2, 2, 1] }],
  ["named inputs in the model's order", { inputs }, { a: [0, 2], b: [1, 3, 4] }, { parts: ['past', 'now'] }],
])('moves the copies of a column together with %s', (_, description, expected, { sizes, parts }) => {
  const shape = [1, Object.values(expected).flat().length]
  const input = {
    name: 'x',
    type: 'float32',
    shape,
    parts: parts?.map((name) => ({ name, shape: [] })),
  } as const
  const groups = listInputGroups(description, { input }, sizes)
  expect(Object.fromEntries(groups.map(({ name, places }) => [name, places]))).toEqual(expected)
})
