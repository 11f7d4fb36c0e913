import { expect, it } from 'vitest'
import { areSameColumns, isSameUnit } from './unit.ts'

it.each([
  { a: ['site', 'patient'], b: ['patient', 'site'], columns: true, groups: true },
  { a: ['patient', 'patient'], b: ['patient'], columns: true, groups: true },
  { a: ['patient', 'visit'], b: ['patient'], columns: false, groups: false },
  { a: ['patient'], b: undefined, columns: false, groups: false },
  { a: undefined, b: undefined, columns: true, groups: false },
])('compares the columns $a with $b', ({ a, b, columns, groups }) => {
  expect([areSameColumns(a, b), areSameColumns(b, a)]).toEqual([columns, columns])
  expect(isSameUnit({ protects: 'Groups', groupBy: a }, { protects: 'Groups', groupBy: b })).toBe(groups)
})
