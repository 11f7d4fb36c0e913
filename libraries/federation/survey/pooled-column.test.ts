import { expect, it } from 'vitest'

import { SurveyAggregator } from './aggregator.ts'
import type { ColumnSummary } from './summary.ts'

const ROWS = 400

function exact(mean: number, deviation: number): ColumnSummary {
  return { count: ROWS, mean, squares: ROWS * deviation ** 2, missing: 1 }
}

const coarse = (deviation: number): ColumnSummary => ({ ...exact(0, deviation), coarse: true })

/** A column around 20 in which a share of the rows holds a code. */
function coded(code: number, share: number): ColumnSummary {
  return exact(20 + share * (code - 20), Math.abs(code - 20) * Math.sqrt(share * (1 - share)))
}

const USUAL = [exact(20, 5), exact(22, 4), exact(17, 6)]
const times = (count: number, column: ColumnSummary) => new Array<ColumnSummary>(count).fill(column)
const toName = (index: number): string => `node-${String(index).padStart(4, '0')}`

function survey(columns: readonly ColumnSummary[], isReversed = false): SurveyAggregator {
  const total = new SurveyAggregator(1, 0, 1)
  const nodes = [...columns.entries()]
  for (const [index, column] of isReversed ? nodes.toReversed() : nodes)
    total.add({ samples: ROWS, columns: [column], classes: [], labels: { columns: [column] } }, toName(index))
  return total
}

it.each([
  ['one reading of 999999', USUAL, [coarse(1e5)]],
  ['a code in 5 % of the rows', USUAL, [coded(-9999, 0.05)]],
  ['a code in most rows', USUAL, [coded(-9999, 0.8)]],
  ['a code in all rows', USUAL, [exact(-9999, 0)]],
  ['a unit that is a thousand times as small', USUAL, [exact(20_000, 5000)]],
  ['one reading on one of two nodes', [exact(20, 5)], [coarse(1e5)]],
  ['a frequent code on one of two nodes', [exact(20, 5)], [coded(-9999, 0.05)]],
  ['a small code beside a large one', USUAL, [coarse(1e3), coarse(1e8)]],
  ['a stuck sensor beside a code', USUAL, [exact(999, 0), coarse(1e8)]],
  ['a few readings on most nodes', [exact(20, 5)], times(3, coarse(1e5))],
  ['the same code on 60 of 1,000 nodes', times(940, exact(20, 5)), times(60, coded(-9999, 0.05))],
])('leaves out %s, for inputs and labels and in any order', (_, sound, absurd) => {
  const all = [...sound, ...absurd]
  const { columns, labels } = survey(all).statistics()
  const expected = { ...survey(sound).statistics().columns[0], count: ROWS * all.length, missing: all.length }
  expect([columns, labels?.columns]).toEqual([[expected], [expected]])
  expect(survey(all, true).statistics().columns).toEqual(columns)
  const nodes = absurd.slice(0, 50).map((_column, index) => toName(sound.length + index))
  expect(survey(all, true).listAbsurd()).toEqual(
    [0, undefined].flatMap((place) => nodes.map((node) => ({ node, place }))),
  )
})

it.each([
  ['another operating range', [...times(3, exact(20, 0.5)), exact(800, 30)]],
  ['a distant range with the same spread', [...times(3, exact(0, 1)), exact(1000, 1)]],
  ['ten times the spread', [...USUAL, exact(20, 50)]],
  ['a large store among small ones', [...times(3, exact(100, 100)), exact(5000, 5000)]],
  ['a machine that is switched off', [...times(3, exact(3000, 10)), exact(0, 0)]],
  ['a constant on each node', [exact(1, 0), exact(2, 0), exact(5000, 0)]],
  ['a column that is constant on most nodes', [exact(0, 0), exact(0, 0), exact(0, 0.01), exact(0, 50)]],
  ['a column that is rare on most nodes', [coarse(0.1), coarse(0.1), exact(0.01, 0.1), exact(5, 30)]],
  ['one quiet node', [exact(20, 0.01), ...USUAL]],
  ['two nodes in different units', [exact(20, 5), exact(20_000, 5000)]],
  ['outliers on all nodes', times(4, coarse(1e5))],
  ['a diverse fleet', Array.from({ length: 20 }, (_, index) => exact(0, 2 ** index))],
])('pools all nodes with %s', (_, columns) => {
  const total = survey(columns)
  const mean = columns.reduce((sum, column) => sum + column.mean, 0) / columns.length
  expect(total.listAbsurd()).toEqual([])
  expect(total.statistics().columns[0]?.mean).toBeCloseTo(mean, 9)
})
