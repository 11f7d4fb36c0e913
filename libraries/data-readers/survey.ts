// Summarizes samples for the survey, with one entry per column that the EdgeModel names.
import type { Cells } from '#federation/survey/coarse.ts'
import { type Summary, summarize } from '#federation/survey/summary.ts'
import { getColumnIndex } from '#training/data/windows.ts'
import { selectRows } from '#training/runtime/sample-source.ts'

import type { FeatureTable } from './named-inputs.ts'
import type { SampleTable } from './read.ts'
import type { SurveyRequest } from './sample-set.ts'
import { createInputReader } from './windows/inputs.ts'
import { listIndices, pickRows } from './windows/select.ts'

/** All elements of an array, and all rows of a window, count toward the same column. */
export function summarizeTable(
  table: FeatureTable &
    Pick<SampleTable, 'labels' | 'classes' | 'labelShape' | 'featureRows' | 'readingRows'> & {
      readonly labelRows?: Float64Array | undefined
      readonly people?: Float64Array | undefined
    },
  samples: Uint32Array,
  request: SurveyRequest,
): Summary {
  const { featureSizes, window, classes } = table
  const columnOf = createColumnFinder(table, request.columns)
  const width = table.featureColumns.length
  const source = {
    values: table.features,
    width: width / (window?.rows ?? 1),
    ...listRows(table, samples),
    columnOf: createColumnFinder({ featureSizes }, request.columns),
    origins: table.featureRows,
  }
  const read = createInputReader(table)
  const x = { width, source, read: (sample: number) => read(samples[sample] ?? 0) }
  const y = selectRows(table.labels, table.rows, samples)
  const labelRows = table.labelRows && pickRows(table.labelRows, table.rows, samples)
  const readingRows = table.readingRows && pickRows(table.readingRows, table.rows, samples)
  const people = table.people && pickRows(table.people, table.rows, samples)
  return summarize(
    { x, y, labelRows, readingRows, people, count: samples.length },
    {
      classes,
      ...request,
      columnOf,
      countsSamples: featureSizes !== undefined,
      steps: table.labelShape?.[0],
    },
  )
}

/** Returns a function that maps a value's index within a sample to its column in the survey. */
export function createColumnFinder(
  {
    featureSizes,
    window,
  }: { readonly [Field in 'featureSizes' | 'window']?: FeatureTable[Field] | undefined },
  columns: number,
): (value: number) => number {
  const owners = featureSizes?.flatMap((size, column) => new Array<number>(size).fill(column))
  return (value) => {
    const place = getColumnIndex(value, owners?.length ?? columns, window)
    return owners?.[place] ?? place
  }
}

/** Returns each row of the samples once, and counts the windows that contain it. */
function listRows({ window, starts }: FeatureTable, samples: Uint32Array): Pick<Cells, 'rows' | 'copies'> {
  if (!window || !starts) return { rows: samples }
  const sorted = samples.map((sample) => starts[sample] ?? 0).sort()
  const copies = new Uint32Array((sorted.at(-1) ?? 0) + window.rows)
  for (const start of sorted)
    for (let row = start; row < start + window.rows; row++) copies[row] = (copies[row] as number) + 1
  return { rows: listIndices(copies.length, (row) => copies[row] !== 0), copies }
}
