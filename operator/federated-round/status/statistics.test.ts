import { expect, it } from 'vitest'
import { listFlaws } from './statistics.ts'

const PART = { nodes: 2, rows: 100, suppressedRows: 0, suppressedShare: 0.01 }
const COLUMN = { name: 'x', count: 100, missing: 0 }

it.each([
  ['a withheld mean', { withheldFromMean: 95 }, 'in "x", nodes with rare or extreme values'],
  ['suppressed bins', { suppressed: 6 }, 'in "x", the histogram lacks small cells'],
  ['minutes of Unix time', { binEdges: [1.7e9, 1.7e9 + 60] }, 'in "x", the bins are too narrow'],
  ['days of Unix time', { binEdges: [1.7e9, 1.7e9 + 86_400] }, undefined],
  ['decimal edges and little suppression', { binEdges: [0, 0.1, 0.7], suppressed: 5 }, undefined],
])('judges a column with %s', (_name, changes, flaw) => {
  const flaws = listFlaws({ ...PART, columns: [{ ...COLUMN, ...changes }] })
  expect(flaws).toEqual(flaw === undefined ? [] : [expect.stringContaining(flaw)])
})

it('names at most three columns', () => {
  const columns = ['a', 'b', 'c', 'd', 'e'].map((name) => ({ ...COLUMN, name, suppressed: 50 }))
  expect(listFlaws({ ...PART, columns })).toEqual([expect.stringContaining('in "a", "b", "c" and 2 more,')])
})
