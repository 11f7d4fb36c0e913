// Valid messages for the fuzzer to damage.
import {
  ALL_METRICS,
  createRows,
  createTarget,
  evaluateNode,
  type Rows,
} from '#federation/metrics/testing/nodes.ts'
import { StatisticsRequest } from '#federation/statistics/request.ts'
import { encodeCounts } from '#federation/statistics/response.ts'
import type { DataSummary, EvaluationResult } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'

export const SETTINGS = { ...ALL_METRICS, anomalyQuantile: 0.9 }
export const DIGEST = computeDigest(new Uint8Array(1))

const wave = (length: number): number[] => Array.from({ length }, (_, index) => Math.abs(Math.sin(index + 1)))

const ROWS: readonly Rows[] = [
  createRows(createTarget('Classes', 3), [0, 1, 2, 1], wave(12)),
  createRows(createTarget('Classes', 2, { isMask: true, ignores: true }), [0, null, 1, 1], wave(8)),
  { target: createTarget('Labels', 2), rows: 3, labels: [0, 1, 1, 1, 0, 0], predictions: wave(6) },
  {
    ...createRows(createTarget('Numbers', 1), [1, 2, 3, 5], wave(4)),
    lastKnown: [0, 1, 2, 3],
    scores: wave(4),
  },
]

/** One for each kind of model. */
export const EVALUATIONS: readonly EvaluationResult[] = ROWS.map((rows) => {
  const { samples, statistics } = evaluateNode('a', rows, SETTINGS)
  const result = { samples, metrics: { loss: 0.5 }, statistics }
  return {
    round: 1,
    parametersDigest: '',
    columns: DIGEST,
    ...result,
    initial: structuredClone(result),
    device: { device: 'CPU', reason: 'NoGpu', message: 'none found' },
    data: { rows: 30, samples: 20, skipped: { invalidTime: 10 }, notes: ['a note'] },
  }
})

export const REQUEST = StatisticsRequest.parse({
  columns: [
    { name: 'load', binEdges: [0, 1, 2] },
    { name: 'kind', categories: ['x', 'y'] },
  ],
  groupBy: { column: 'site', categories: ['north', 'south'] },
})

const COLUMNS = [
  { count: 30, missing: 10, summed: 30, mean: 1, squares: 4, cells: [0, 10, 20, 0] },
  { count: 40, missing: 0, summed: 0, mean: 0, squares: 0, cells: [20, 20, 0] },
]

export const COLUMN_STATISTICS: EvaluationResult = {
  round: 1,
  parametersDigest: '',
  samples: 80,
  metrics: {},
  statistics: encodeCounts({ rows: 80, groups: [COLUMNS, COLUMNS, undefined] }),
}

const column = () => ({ count: 18, mean: 1.5, squares: 7, missing: 2 })

export const SUMMARY: DataSummary = {
  round: 1,
  samples: 20,
  classes: [12, 8],
  columns: [column(), column()],
  labels: { columns: [column()] },
}
