import { expect, it } from 'vitest'

import { DataReport, MAX_REASONS, describeLoss, sumCounts } from './data-report.ts'

it.each([
  { name: 'exactly 1 % of the rows', rows: 99, skipped: { invalidTime: 1 }, want: undefined },
  {
    name: 'more than 1 % of the rows',
    rows: 98,
    skipped: { invalidTime: 1, brokenLine: 1 },
    want: '2.0 % of the data is dropped: invalidTime 1, brokenLine 1',
  },
  {
    name: 'skipped comments and empty files',
    rows: 10,
    skipped: { comment: 9, emptyFile: 3 },
    want: undefined,
  },
  { name: 'windows across gaps', rows: 10, skipped: { gap: 9 }, want: undefined },
  { name: 'an unknown reason from a later release', rows: 10, skipped: { somethingNew: 9 }, want: undefined },
  {
    name: 'both dropped rows and dropped samples',
    rows: 10,
    skipped: { missingLabel: 10, missingValue: 10 },
    want: '75.0 % of the data is dropped: missingLabel 10, missingValue 10',
  },
])('warns only if too much data is dropped ($name)', ({ rows, skipped, want }) => {
  expect(describeLoss({ rows, samples: rows, skipped, notes: [] })).toBe(want)
})

it('truncates long notes but rejects a malformed reason name', () => {
  const report = { rows: 1, samples: 1, skipped: {}, notes: Array<string>(99).fill('x'.repeat(9999)) }
  expect(DataReport.parse(report).notes).toEqual(Array(10).fill('x'.repeat(512)))
  expect(DataReport.safeParse({ ...report, skipped: { 'a cell': 1 } }).success).toBe(false)
})

it('keeps only the most frequent reasons when summing reports', () => {
  const sum = sumCounts(
    Array.from({ length: 100 }, (_, index) => ({ [`reason${index}`]: index, constructor: 2 })),
  )
  expect(Object.keys(sum)).toHaveLength(MAX_REASONS)
  expect(sum).toMatchObject({ reason99: 99, constructor: 200 })
})
