// Summarizes samples for the survey, with one entry per column that the EdgeModel names.
import { type Summary, summarize } from '#federation/survey/summary.ts'
import { getColumnIndex } from '#training/data/windows.ts'
import { selectRows } from '#training/runtime/sample-source.ts'

import type { Table } from './read.ts'
import type { SurveyRequest } from './sample-set.ts'
import { createInputReader } from './windows/inputs.ts'

/** All elements of an array, and all rows of a window, count toward the same column. */
export function summarizeTable(table: Table, samples: Uint32Array, request: SurveyRequest): Summary {
  const { featureSizes, window, classes } = table
  const owners = featureSizes?.flatMap((size, column) => new Array<number>(size).fill(column))
  const columnOf = (value: number): number => {
    const place = getColumnIndex(value, owners?.length ?? request.columns, window)
    return owners?.[place] ?? place
  }
  const read = createInputReader(table)
  const x = { width: table.featureColumns.length, read: (sample: number) => read(samples[sample] ?? 0) }
  const y = selectRows(table.labels, table.rows, samples)
  return summarize(
    { x, y, count: samples.length },
    { classes, ...request, columnOf, countsSamples: owners !== undefined },
  )
}
