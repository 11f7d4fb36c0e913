// Measures, for every format, how read time and memory grow when a table has ten times the rows or columns.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { type Columns, FORMATS, npy } from '#data-readers/formats/testing/files.ts'
import { zip } from '#data-readers/formats/testing/zip.ts'

import { type Row, row } from '#build/report/rows.ts'
import { median } from '../statistics.ts'
import { measureOurs, type Reading } from './measure.ts'

const FACTOR = 10
const GOAL = 12
const REPETITIONS = 3

interface Size {
  readonly rows: number
  /** Number of columns, excluding the label column. */
  readonly columns: number
}

const TALL = { rows: 30_000, columns: 5 }
const WIDE = { rows: 40, columns: 3000 }
/** SQLite allows 2,000 columns and Excel 16,384, and an .npz archive with one array per column is rarely wider. */
const LESS_WIDE = { rows: 600, columns: 199 }

const WRITERS: typeof FORMATS = { ...FORMATS, 'npz with one matrix': writeMatrix }

export function measureGrowth(dir: string): Row[] {
  return Object.entries(WRITERS).flatMap(([format, write]) => {
    const measure = (size: Size): Reading[] => {
      const file = join(dir, 'growth')
      const { columns, sum } = makeTable(size)
      write(file, columns)
      const runs = Array.from({ length: REPETITIONS }, () => measureOurs(file))
      if (runs.some((run) => run.sum !== sum))
        throw new Error(`${format}: the values read differ from those written`)
      return runs
    }
    const wide = ['SQLite', 'Excel', 'npz'].includes(format) ? LESS_WIDE : WIDE
    return [...compare(format, 'rows', TALL, measure), ...compare(format, 'columns', wide, measure)]
  })
}

function compare(format: string, along: keyof Size, size: Size, measure: (size: Size) => Reading[]): Row[] {
  const small = measure(size)
  const large = measure({ ...size, [along]: size[along] * FACTOR })
  const figures = [
    { name: 'CPU time', unit: 'ms', of: ({ seconds }: Reading) => seconds * 1000 },
    { name: 'memory', unit: 'MB', of: ({ memory }: Reading) => memory / 1e6 },
  ]
  return figures.map(({ name, unit, of }) => {
    const before = median(small.map(of))
    const after = median(large.map(of))
    return row({
      name: `${name} at ten times the ${along}, ${format}`,
      value: after / before,
      unit: 'times',
      goal: GOAL,
      direction: 'atMost',
      note: `${before.toFixed(0)} ${unit} for ${size.rows} × ${size.columns}, then ${after.toFixed(0)} ${unit}`,
    })
  })
}

/** The values are multiples of 0.25, so their sum is exact. */
function makeTable({ rows, columns }: Size): { columns: Columns; sum: number } {
  let sum = 0
  const entries = Array.from({ length: columns + 1 }, (_, column) => {
    const cells = Array.from({ length: rows }, (_, at) => ((at * 7919 + column * 31) % 3989) / 4)
    sum = cells.reduce((all, cell) => all + cell, sum)
    return [column === columns ? 'label' : `c${column}`, cells] as const
  })
  return { columns: Object.fromEntries(entries), sum }
}

function writeMatrix(path: string, { label = [], ...features }: Columns): void {
  const columns = Object.values(features)
  const width = columns.length
  const x = new Float32Array(label.length * width).map((_, at) =>
    Number(columns[at % width]?.[Math.floor(at / width)]),
  )
  const arrays = {
    'x.npy': npy("'<f4'", `(${label.length}, ${width})`, Buffer.from(x.buffer)),
    'label.npy': npy("'<f4'", `(${label.length},)`, Buffer.from(Float32Array.from(label, Number).buffer)),
  }
  writeFileSync(path, zip(arrays))
}
