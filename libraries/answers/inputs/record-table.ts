// Reads records as a table, for a model that takes windows, steps, a calendar or lists.
import type { DatasetConfiguration as Settings } from '#data-readers/configuration.ts'
import { JsonLinesReader } from '#data-readers/formats/json/json-lines.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { MismatchError } from '#data-readers/table/errors.ts'
import { listKeyColumns } from '#data-readers/table/row-keys.ts'
import type { Limits, TableSettings } from '#data-readers/table/settings.ts'
import type { Rows } from '#data-readers/table/table.ts'
import { withoutCalendar } from '#data-readers/windows/calendar-columns.ts'
import { readSeries } from '#data-readers/windows/series.ts'
import { sumBy } from '#util/sum.ts'
import type { ModelInterface } from '../tensors.ts'
import { describeBadRecord, RecordFields } from './record-fields.ts'
import type { Samples } from './samples.ts'
import { fitToColumns } from './settings.ts'
import { toTableSamples } from './table-samples.ts'
import { type TracedRows, TracedSource } from './traced-source.ts'

/** Empty steps between the records get rows too, so two records that are years apart could fill the memory. */
const MAX_EMPTY_STEPS = 100_000

export async function readRecordTable(
  records: readonly unknown[],
  stored: Settings,
  { inputs }: ModelInterface,
): Promise<Samples> {
  const { featureColumns = [], padding = {}, rename, ...others } = stored
  const names = [...new Set([...featureColumns, ...listKeyColumns(stored)])]
  const fields = new RecordFields(names, rename)
  const rows = records.map((record) => fields.read(record))
  const present = new Set(names.filter((_, at) => rows.some((values) => values[at] !== undefined)))
  const settings = fitToColumns({ ...others, featureColumns, padding }, (name) => present.has(name))
  const keys = listKeyColumns(settings)
  const lacking = keys.find((name) => !present.has(name))
  if (lacking !== undefined)
    throw new MismatchError(
      `no record has the field ${quote(lacking)}; send each row with ${keys.map(quote).join(' and ')}`,
    )
  const masks = Object.values(padding).map(({ mask }) => mask)
  const sent = (withoutCalendar(settings).featureColumns ?? []).filter((name) => !masks.includes(name))
  // The reader must find every column, so the first record states even those that it lacks.
  const empty = Object.fromEntries(sent.map((name) => [name, null]))
  const lines = rows.map((values, row) => {
    const entries = names.flatMap((name, at) => (values[at] === undefined ? [] : [[name, values[at]]]))
    return JSON.stringify({ ...(row === 0 && empty), ...Object.fromEntries(entries) })
  })
  const source = new RecordSource(Buffer.from(lines.join('\n')), settings)
  const { rows: table } = await readSeries(source, { ...settings, inferableColumns: [] })
  const { trace } = table as TracedRows
  for (const [row, values] of rows.entries()) {
    const problem = describeBadRecord(values, names)
    if (problem !== undefined) trace.reasons.set(row, problem)
  }
  return toTableSamples(table as TracedRows, settings, inputs, 'instances')
}

class RecordSource extends TracedSource {
  readonly #lines: Buffer

  constructor(lines: Buffer, settings: Settings) {
    super(settings.path, settings, [])
    this.#lines = lines
  }

  protected override async readTable(_path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
    const reader = new JsonLinesReader(settings, limits, 'row')
    reader.read(this.#lines)
    const table = await reader.end()
    assertFewSteps(table, settings)
    return table
  }
}

function assertFewSteps({ rows, times, groups, badRows }: Rows, { stepSeconds }: TableSettings): void {
  if (!times || stepSeconds === undefined) return
  const spans = new Map<number, { first: number; last: number }>()
  for (const [row, time] of times.entries()) {
    if (badRows?.get(row)?.isStray) continue
    const span = spans.getOrInsert(groups?.[row] ?? 0, { first: time, last: time })
    span.first = Math.min(span.first, time)
    span.last = Math.max(span.last, time)
  }
  const steps = Math.floor(sumBy([...spans.values()], ({ first, last }) => last - first) / stepSeconds / 1000)
  if (steps > rows + MAX_EMPTY_STEPS)
    throw new MismatchError(
      `the times span ${steps} steps of ${stepSeconds} s; send records that are closer in time`,
    )
}
