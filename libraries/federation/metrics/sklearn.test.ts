// Compares the metrics with scikit-learn's, as recorded by testdata/make_sklearn.py.
import { readFileSync } from 'node:fs'

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import type { ClassMetrics } from '../wire/generated/tributary.ts'
import { type Rows, summarizeRows } from './testing/nodes.ts'

interface Case extends Rows {
  readonly metrics: Record<string, number>
  readonly baseline: Record<string, number>
  readonly weighted: Pick<Case, 'metrics' | 'baseline'>
  readonly confusion?: number[]
  readonly classes?: ClassMetrics[]
}

const file = new URL('testdata/sklearn.json', import.meta.url)
const RECORDED = JSON.parse(readFileSync(file, 'utf8')) as { weights: number[]; cases: Record<string, Case> }
const CASES = Object.entries(RECORDED.cases)

function closeTo(values: Record<string, number>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, expect.closeTo(value, 8)]))
}

describe('the pooled metrics', () => {
  it.each(CASES)(
    "equal scikit-learn's for %s, however the rows are divided among nodes",
    async (_name, data) => {
      const partitions = fc.array(fc.nat(6), { minLength: data.rows, maxLength: data.rows })
      const property = fc.property(partitions, (nodes) => {
        const { metrics, details } = summarizeRows(data, (row) => nodes[row] ?? 0)
        expect(metrics).toEqual(closeTo(data.metrics))
        expect(details.baseline?.metrics).toEqual(closeTo(data.baseline))
        expect(details.confusion).toEqual(data.confusion ?? [])
        if (data.classes) expect(details.classes).toEqual(data.classes)
      })
      const byLabel = Array.from({ length: data.rows }, (_, row) => Number((data.labels[row] ?? 0) > 0))
      await fc.assert(property, {
        numRuns: 8,
        examples: [[byLabel], [byLabel.map(() => 0)], [[...byLabel.keys()]]],
      })
    },
  )

  it.each(CASES)(
    "equal scikit-learn's with sample_weight for %s, at any scale of the weights",
    (_name, data) => {
      for (const [nodes, scale] of [
        [1, 1],
        [3, 2 ** -60],
        [7, 2 ** 30],
      ] as const) {
        const weights = RECORDED.weights.map((weight) => weight * scale)
        const { metrics, details } = summarizeRows({ ...data, weights }, (row) => row % nodes)
        expect(metrics).toEqual(closeTo(data.weighted.metrics))
        expect(details.baseline?.metrics).toEqual(closeTo(data.weighted.baseline))
      }
    },
  )
})
