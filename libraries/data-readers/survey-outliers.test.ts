// Properties of the survey's rule against outliers, for each way in which rows become samples.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import {
  drawColumn,
  drawWithOutliers,
  ORDINARY,
  OUTLIERS,
  recovers,
  SEEDS,
} from '#federation/statistics/testing/columns.ts'
import type { ColumnSummary } from '#federation/survey/summary.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import { summarizeTable } from './survey.ts'

type Survey = (values: Float32Array) => ColumnSummary

const EMPTY = { path: 'rows', featureColumns: [], features: new Float32Array(), labels: new Float32Array() }

function survey(table: Partial<Parameters<typeof summarizeTable>[0]> & { rows: number }): ColumnSummary {
  const request = { minimum: 10, columns: table.features ? 1 : 0, labels: table.labels ? 1 : 0 }
  const summary = summarizeTable({ ...EMPTY, classes: 0, ...table }, sequentialIndices(table.rows), request)
  return summary.columns[0] ?? summary.labels!.columns[0]!
}

const repeatEach = (values: ArrayLike<number>, getTimes: (row: number) => number): number[] =>
  Array.from(values).flatMap((value, row) => new Array<number>(getTimes(row)).fill(value))

function surveyWindows(features: Float32Array, length = 8): ColumnSummary {
  const rows = features.length - length + 1
  const featureColumns = new Array<string>(length).fill('x')
  const window = { rows: length, order: 'RowsFirst' } as const
  return survey({ rows, features, featureColumns, window, starts: sequentialIndices(rows) })
}

function surveyDelayed(values: Float32Array, getTimes: (row: number) => number = () => 4): ColumnSummary {
  const labels = Float32Array.from(repeatEach(values, getTimes))
  const labelRows = Float64Array.from(repeatEach(sequentialIndices(values.length), getTimes))
  return survey({ rows: labels.length, labels, labelRows })
}

const LAYOUTS: Record<string, Survey> = {
  'an input': (features) => survey({ rows: features.length, features, featureColumns: ['x'] }),
  'a label': (labels) => survey({ rows: labels.length, labels }),
  windows: (features) => surveyWindows(features),
  'delayed labels': (values) => surveyDelayed(values),
  'held readings': (values) => {
    const features = Float32Array.from(repeatEach(values, () => 4))
    const featureRows = Uint32Array.from(repeatEach(sequentialIndices(values.length), () => 4))
    return survey({ rows: features.length, features, featureColumns: ['x'], featureRows })
  },
}

const surveyForecast: Survey = (values) => {
  const rows = values.length - 1
  const labels = new Float32Array(2 * rows).map((_, at) => values[(at + 1) >> 1]!)
  return survey({ rows, labels, labelShape: [2, 1] })
}

describe.each(Object.entries({ ...LAYOUTS, "a forecast's label": surveyForecast }))(
  'up to nine outliers in %s',
  (_name, summarize) => {
    it('change only the order of magnitude, so that an observer finds their value only by chance', async () => {
      const found = (await fc.sample(OUTLIERS, { numRuns: 150 })).filter((drawn) => {
        const { values, outliers } = drawWithOutliers(drawn)
        const summary = summarize(values)
        const neighbors = [0.8, 1.25].map((factor) =>
          summarize(drawWithOutliers({ ...drawn, distance: factor * drawn.distance }).values),
        )
        expect(summary.coarse).toBe(true)
        expect(neighbors).toContainEqual(summary)
        return recovers(outliers, drawn.rows, summary.mean, summary.squares / summary.count)
      })
      // The observer has 108 guesses for up to nine different values.
      expect(found.length / 150).toBeLessThan(0.1)
    })
  },
)

describe.each(Object.entries(LAYOUTS))('ordinary values in %s', (_name, summarize) => {
  it.each([
    [20, 0.97],
    [60, 1],
  ])('keep their exact scale with %d rows', async (rows, share) => {
    for (const kind of Object.keys(ORDINARY)) {
      const exact = (await fc.sample(SEEDS, { numRuns: 100 })).filter(
        (seed) => !summarize(drawColumn(kind, rows, seed)).coarse,
      )
      expect(exact.length / 100, kind).toBeGreaterThanOrEqual(share)
    }
  })
})

it.each<[string, Survey]>([
  ['windows', (values) => surveyWindows(values, 200)],
  ['delayed labels', (values) => surveyDelayed(values, (row) => (row < 12 ? 1 : 100))],
])(
  'protects outliers that dominate only because %s copy them more often than other rows',
  (_name, summarize) => {
    // Twelve large values at the start hide the outliers among the rows, but few samples contain them.
    const values = drawColumn('normal', 500, 1).fill(1500, 0, 12).fill(4321.5, 250, 252)
    expect(LAYOUTS['an input']?.(values).coarse).toBeUndefined()
    expect(summarize(values).coarse).toBe(true)
  },
)
