import { expect, it } from 'vitest'

import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { sumFleetData } from './fleet-data.ts'

function round(number: number, reports: Record<string, Partial<DataReport> | undefined>) {
  const evaluations = Object.entries(reports).map(([participant, report]) => {
    const data = report && { rows: 90, samples: 80, skipped: {}, notes: [], ...report }
    return [participant, { participant, samples: 1, metrics: {}, data }] as const
  })
  return { number, evaluations: new Map(evaluations) }
}

it('sums the newest report of each node', () => {
  const first = round(1, {
    c: { skipped: { comment: 2 }, notes: ['guess'] },
    b: { skipped: { brokenLine: 50 } },
  })
  const second = round(2, {
    b: { skipped: { comment: 1, invalidTime: 10 }, notes: ['guess'] },
    old: undefined,
  })
  expect(sumFleetData([second, first])).toEqual({
    nodes: 2,
    rows: 180,
    samples: 160,
    skipped: { comment: 3, invalidTime: 10 },
    notes: [{ message: 'guess', count: 2, node: 'b' }],
    droppingNodes: 1,
    dropping: [{ node: 'b', message: '10.0 % of the data is dropped: invalidTime 10' }],
  })
})

it('bounds the result size for a large fleet', () => {
  const nodes = Array.from({ length: 80 }, (_, index) => `node-${index + 10}`)
  const reports = nodes.map(
    (node) => [node, { skipped: { brokenLine: 9 }, notes: [node] }] as [string, Partial<DataReport>],
  )
  const sum = sumFleetData([round(1, Object.fromEntries(reports))])
  expect([sum?.droppingNodes, sum?.dropping.length, sum?.notes.length]).toEqual([80, 50, 10])
  expect(sum?.notes.at(-1)?.message).toMatch(/^71 more notes/)
})

it('returns undefined if all evaluations come from older pods that send no data report', () => {
  expect(sumFleetData([round(1, { a: undefined })])).toBeUndefined()
})
