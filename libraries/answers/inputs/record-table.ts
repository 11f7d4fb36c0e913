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
import { RecordFields } from './record-fields.ts'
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
  const { featureColumns = [], padding = {}, rename: _rename, ...others } = stored
  const names = [...new Set([...featureColumns, ...listKeyColumns(stored)])]
  const fields = new RecordFields(names, stored)
  const rows = records.map((record) => fields.read(record))
  const present = new Set(names.filter((_, at) => rows.some((values) => values[at] !== undefined)))
  const settings = fitToColumns({ ...others, featureColumns, padding }, (name) => present.has(name))
  const keys = listKeyColumns(settings)
  const lacking = keys.find((name) => !present.has(name))
  if (lacking !== undefined)
    throw new MismatchError(
      `no record has the field ${quote(lacking)}; send each row with ${keys.map(quote).join(' and ')}`,
    )
  const problems = rows.map((values) => fields.findProblem(values))
  // A bad record keeps its place in its series, but none of its values may reach a step.
  const objects = rows.map((values, row): object =>
    Object.fromEntries(
      names.flatMap((name, at) =>
        values[at] === undefined || (problems[row] && !keys.includes(name)) ? [] : [[name, values[at]]],
      ),
    ),
  )
  objects[0] = { ...buildEmptyRecord(settings), ...objects[0] }
  const source = new RecordSource(
    Buffer.from(objects.map((each) => JSON.stringify(each)).join('\n')),
    settings,
  )
  const table = (await readSeries(source, { ...settings, inferableColumns: [] })).rows as TracedRows
  const { reasons } = table.trace
  for (const [row, problem] of problems.entries()) if (problem !== undefined) reasons.set(row, problem)
  const samples = toTableSamples(table, settings, inputs, 'instances')
  return table.steps ? withBadRecords(samples, reasons) : samples
}

/** The reader must find every column in the first record. An empty text is no reading, whereas null is a bad one. */
function buildEmptyRecord(settings: Settings): Record<string, unknown> {
  const { padding = {}, featureSizes = {} } = settings
  const masks = Object.values(padding).map(({ mask }) => mask)
  const sent = (withoutCalendar(settings).featureColumns ?? []).filter((name) => !masks.includes(name))
  return Object.fromEntries(sent.map((name) => [name, Object.hasOwn(featureSizes, name) ? null : '']))
}

/** An unusable record belongs to no step, so it gets an answer of its own, after those of the steps. */
function withBadRecords(steps: Samples, ofRecords: ReadonlyMap<number, string>): Samples {
  const sorted = [...ofRecords].sort(([one], [other]) => one - other)
  for (const [at, [row, reason]] of sorted.entries())
    steps.reasons.set(steps.count + at, `instances[${row}]: ${reason}`)
  return { ...steps, count: steps.count + sorted.length }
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
