// Summarizes samples for the survey, with one entry per column that the EdgeModel names.
import { type Summary, type SurveySamples, summarize } from '#federation/survey/summary.ts'
import { getColumnIndex } from '#training/data/windows.ts'

import type { Table } from './read.ts'

interface SurveyRequest {
  readonly minimum: number
  /** Number of named input columns, or 0 to skip them. */
  readonly columns: number
  readonly labels?: number | undefined
  /** Default: the table's declared classes. */
  readonly classes?: number
}

/** All elements of an array, and all rows of a window, count toward the same column. */
export function summarizeTable(table: Table, samples: SurveySamples, request: SurveyRequest): Summary {
  const { featureSizes, window, classes } = table
  const owners = featureSizes?.flatMap((size, column) => new Array<number>(size).fill(column))
  const columnOf = (value: number): number => {
    const place = getColumnIndex(value, owners?.length ?? request.columns, window)
    return owners?.[place] ?? place
  }
  return summarize(samples, { classes, ...request, columnOf, countsSamples: owners !== undefined })
}
