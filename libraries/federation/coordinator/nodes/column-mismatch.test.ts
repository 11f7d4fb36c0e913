import { expect, it } from 'vitest'
import { findColumnMismatches } from './column-mismatch.ts'

const round = (number: number, columns: Record<string, string | undefined>) => ({
  number,
  evaluations: new Map(
    Object.entries(columns).map(([participant, digest]) => [
      participant,
      { participant, samples: 1, metrics: {}, columns: digest },
    ]),
  ),
})

it.each([
  { told: 'the same columns', rounds: [round(1, { a: 'x', b: 'x' })], others: [] },
  {
    told: 'columns that differ from the majority',
    rounds: [round(1, { a: 'y', b: 'x', c: 'x' })],
    others: ['a'],
  },
  { told: 'different columns in a tie', rounds: [round(1, { b: 'y', a: 'x' })], others: ['b'] },
  { told: 'no columns, as older versions do', rounds: [round(1, { a: undefined, b: 'x' })], others: [] },
  {
    told: 'the same columns after a fix',
    rounds: [round(2, { a: 'x', b: 'x' }), round(1, { a: 'y', b: 'x' }), round(3, {})],
    others: [],
  },
  { told: 'nothing yet', rounds: [], others: [] },
])(
  'lists the nodes whose columns differ from the majority (reported: $told, mismatched: $others)',
  ({ rounds, others }) => {
    expect([...findColumnMismatches(rounds)]).toEqual(others)
  },
)
