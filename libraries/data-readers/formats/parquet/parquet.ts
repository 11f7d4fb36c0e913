// Reads a Parquet file column by column, skipping unused columns.
import { open } from 'node:fs/promises'

import { listNamedColumns, matchColumns, renameColumns } from '../../table/match-columns.ts'
import type { Rows } from '../../table/table.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { withReport } from '../../table/report.ts'
import { readColumnar } from '../common/columnar.ts'
import { ParquetSchema } from './schema.ts'
import { ParquetSource } from './source.ts'

const INDEX_NOTE =
  "the row index that fastparquet stores as a column is not a feature; to use it, name it in the EdgeModel's inputs"
const INT96_NOTE =
  'INT96 times do not state a time zone and are read as UTC, as Spark writes them; time.timeZone does not apply to them'

export async function readParquet(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
  await using file = await open(path)
  const source = await ParquetSource.open(file, limits.maximumBytes)
  const schema = await ParquetSchema.of(source.metadata)
  const skipsIndex = schema.hasRowIndex && !settings.featureColumns && !isNamed('index', settings)
  const rows = await readColumnar(
    {
      rows: source.rows,
      fields: schema.fields.filter(({ path }) => !skipsIndex || path[0] !== 'index'),
      firstCell: async (column) => await source.firstCell(column),
      timeTypeAt: (path) => schema.timeTypeAt(path),
      batches: (columns) => source.batches(columns),
    },
    settings,
    limits,
  )
  const guessesZone = schema.guessesZone && (settings.time?.timeZone ?? 'UTC') !== 'UTC'
  const notes = [...(skipsIndex ? [INDEX_NOTE] : []), ...(guessesZone ? [INT96_NOTE] : [])]
  const { compression } = source
  return withReport(rows, { notes, detected: [{ format: 'Parquet', ...(compression && { compression }) }] })
}

function isNamed(column: string, settings: TableSettings): boolean {
  const { positions } = matchColumns(listNamedColumns(settings), renameColumns([column], settings.rename))
  return [...positions.values()].includes(0)
}
