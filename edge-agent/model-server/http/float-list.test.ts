import * as fc from 'fast-check'
import { expect, it } from 'vitest'

import { readFloatList } from './float-list.ts'

const read = (list: string) => readFloatList(Buffer.from(`{"data" : ${list}, "more": 1}`))

it('gives the float32 numbers that JSON.parse gives', async () => {
  const double = fc.double({ min: -3e38, max: 3e38, noNaN: true })
  // Halfway between two float32 numbers, the smallest error would round the other way.
  const halfway = fc.integer({ min: 2 ** 23, max: 2 ** 24 }).map((whole) => (whole + 0.5) / 2 ** 20)
  const text = fc.oneof(
    double.map(String),
    halfway.map(String),
    fc.stringMatching(/^-?(0|[1-9]\d{0,12})(\.\d{1,30})?([eE][-+]?1?\d)?$/),
  )
  await fc.assert(
    fc.property(fc.array(text, { minLength: 1 }), (texts) => {
      const list = `[ ${texts.join(',\n ')}]`
      expect(read(list)?.values).toEqual(Float32Array.from(JSON.parse(list) as number[]))
    }),
    { numRuns: 2000 },
  )
})

it('reads rows, and leaves the rest of the request', () => {
  const { rest, values, rowLength } = read('[ [1, 2] , [3, 4] ]') ?? {}
  expect([rest?.toString(), values, rowLength]).toEqual([
    '{"data" : [], "more": 1}',
    Float32Array.of(1, 2, 3, 4),
    2,
  ])
})

it.each([
  '[]',
  '[1,]',
  '[01]',
  '[1.]',
  '[.5]',
  '[- 1]',
  '[1e]',
  '[1e39]',
  '[null]',
  '["1"]',
  '[1 2]',
  '[[1],[2,3]]',
  '[[1],2]',
  '[[[1]]]',
  '[1',
])('leaves %s to JSON.parse', (list) => {
  expect(read(list)).toBeUndefined()
})
