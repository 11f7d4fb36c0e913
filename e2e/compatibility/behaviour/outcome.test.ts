import { expect, it } from 'vitest'

import { type Kind, type Outcome, accepted, findRegressions, rejected } from './outcome.ts'

it.each<[string, Kind, Outcome, Outcome]>([
  ['a previously rejected case is now accepted', 'models', rejected(''), accepted(1)],
  ['a result gains a field', 'requests', accepted({ a: [1] }), accepted({ a: [1], b: 2 })],
  ['a prediction differs in its last bits', 'models', accepted([0.5]), accepted([0.500_000_1])],
])('reports no regression when %s', (_, kind, released, present) => {
  expect(findRegressions(kind, released, present)).toEqual([])
})

it.each<[string, Kind, Outcome, Outcome]>([
  ['was accepted and is rejected: too big', 'models', accepted(1), rejected('too big')],
  ['result.a was 1 and is undefined', 'requests', accepted({ a: 1 }), accepted({})],
  ['result was [1] and is [1,2]', 'requests', accepted([1]), accepted([1, 2])],
  ['result[0] was 0.5 and is 0.501', 'models', accepted([0.5]), accepted([0.501])],
  ['result[0] was 16777216 and is 16777218', 'data', accepted([2 ** 24]), accepted([2 ** 24 + 2])],
])('reports the regression "%s"', (regression, kind, released, present) => {
  expect(findRegressions(kind, released, present)).toEqual([regression])
})
