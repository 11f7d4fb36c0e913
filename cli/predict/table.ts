// Gives each row or step of a table a sample. With a window, that is the window which ends at the row.
import type { DatasetConfiguration as Settings } from '#data-readers/configuration.ts'
import { measureFeatures } from '#data-readers/read.ts'
import { toArrayNames } from '#data-readers/table/arrays.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { describeError, getPlaces } from '#data-readers/table/errors.ts'
import { getNoteTexts } from '#data-readers/table/notes.ts'
import type { Rows } from '#data-readers/table/table.ts'
import { type RowOrder, sortRows } from '#data-readers/windows/row-order.ts'
import { toWindowSpec } from '#data-readers/windows/samples.ts'
import { pickRows } from '#data-readers/windows/select.ts'
import { readSeries } from '#data-readers/windows/series.ts'
import { cutWindows, type WindowSpec } from '#data-readers/windows/windows.ts'
import type { ModelDescription } from '#edge-agent/model-server/runtime/messages.ts'
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { includesSorted } from '#util/binary-search.ts'
import { product } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import { formatValueName, listWindowValues } from '#training/data/windows.ts'
import { describeGaps } from './gaps.ts'
import { createEncoder, type Samples } from './samples.ts'
import type { Source } from './settings.ts'
import { type TracedRows, TracedSource } from './traced-source.ts'

const NO_SAMPLE = 2 ** 32 - 1
const AS_WRITTEN =
  'values are taken as written; if the data set declares missing codes, such as -999, or conversions, add --folder'
const AS_ONE_SERIES =
  'the rows are taken as one series in file order; to use a time column and groups, add --folder'

export async function readTableSamples(
  source: Source,
  settings: Settings,
  { inputs }: ModelDescription,
): Promise<Samples> {
  const { path } = source
  const rows = await readTracedRows(source, settings)
  const { trace, steps, featureColumns } = rows
  const window = settings.window ?? { rows: 1, order: 'RowsFirst' }
  const [count, reasons] = steps ? [rows.rows, new Map<number, string>()] : [trace.count, trace.reasons]
  const [only, other] = inputs.map(({ shape }) => product(shape.slice(1)) / window.rows)
  if (!settings.featureColumns && (other !== undefined || only !== featureColumns.length))
    throw new Error(
      `${path}: the model names no columns, and the file's ${featureColumns.length} do not fit its inputs; name the other columns with --keep, or list the inputs' columns in the EdgeModel`,
    )
  checkValues(rows, settings, reasons)
  const { features, starts, order } = cutSamples(rows, { count, reasons }, settings)
  const names = listWindowValues(featureColumns, window).map(({ column, before }) =>
    settings.window ? formatValueName(column, before) : column,
  )
  const table = {
    path,
    rows: count,
    features,
    starts,
    window,
    featureColumns: names,
    ...measureFeatures(rows, settings),
  }
  const noun = steps ? 'step' : 'row'
  const kept = steps ? describeSteps(rows, steps) : trace.kept
  return {
    count,
    noun,
    kept,
    reasons,
    encode: createEncoder(table, inputs),
    listNotes: () => [
      ...listNotes(rows, settings),
      ...describeGaps(rows, order, { reasons, noun }, settings),
      ...(source.folder === undefined ? [AS_WRITTEN] : []),
    ],
  }
}

function listNotes({ trace, steps, ...rows }: TracedRows, settings: Settings): string[] {
  const { window, time, groupBy, featureColumns } = settings
  const skipped = formatCounts(rows.skipped ?? {})
  const [firstBad] = steps ? trace.reasons.values() : []
  return [
    ...getNoteTexts(rows.notes),
    skipped && `not used: ${skipped}`,
    firstBad && `rows with unusable values: ${trace.reasons.size}; in the first, ${firstBad}`,
    (window?.rows ?? 1) > 1 && !(time ?? groupBy) && AS_ONE_SERIES,
    !featureColumns && `the model names no columns, so it gets these: ${formatList(rows.featureColumns, 10)}`,
  ].flatMap((note) => (note ? [note] : []))
}

async function readTracedRows({ path, keep, folder }: Source, settings: Settings): Promise<TracedRows> {
  const { labelColumns, weightColumn, ...others } = settings
  const unusedColumns = labelColumns.concat(weightColumn ?? [])
  const source = new TracedSource(settings.path, settings, keep)
  try {
    const { rows } = await readSeries(source, { ...others, labelColumns: [], unusedColumns })
    return rows as TracedRows
  } catch (error) {
    if (error instanceof RangeError) throw error
    const hint = folder === undefined ? ". To read it with a campaign's data set, add --folder" : ''
    throw new Error(`${path}: ${describeAbsent(error, folder) ?? describeError(error) + hint}`, {
      cause: error,
    })
  }
}

/** The readers' own message assumes manifests, and may not quote the file's names. */
function describeAbsent(error: unknown, folder: string | undefined): string | undefined {
  const { absent } = getPlaces(error).find((place) => place.absent) ?? {}
  if (!absent || folder !== undefined) return undefined
  const [lacking, present] = [absent.names, absent.listColumns()].map((names) =>
    formatList(names.map(quote), 10),
  )
  return `it has no column ${lacking}, but ${present}; correct the names, or add --folder if the campaign's data set renames or derives columns, names a sheet or has a long table`
}

/** Records in `reasons` that a row gets no prediction if it lacks a required value. */
function checkValues(rows: Rows, { optionalColumns, padding }: Settings, reasons: Map<number, string>): void {
  const { features, numbers } = rows
  const names = toArrayNames(rows.featureColumns, rows.arrays)
  const optional = new Set(optionalColumns)
  const width = names.length
  for (let at = 0; at < features.length; at++) {
    if (!Number.isNaN(features[at])) continue
    const name = names[at % width] ?? ''
    const row = Math.floor(at / width)
    const number = numbers?.[row] ?? row
    if (reasons.has(number) || padding?.[name] || optional.has(name)) continue
    reasons.set(number, `column ${quote(name)} is missing`)
  }
}

/** Returns the rows in the order of their series, and where each sample starts. Adds a reason for the others. */
function cutSamples(rows: Rows, { count, reasons }: Pick<Samples, 'count' | 'reasons'>, settings: Settings) {
  const { numbers, features } = rows
  // Training may thin its windows and needs a label after each, but every row can have a prediction.
  const form = { ...toWindowSpec(settings), ahead: 0, every: undefined }
  const order = form.rows > 1 ? sortRows(rows.rows, rows) : undefined
  const getNumber = (row: number): number => numbers?.[row] ?? row
  const starts = new Uint32Array(count).fill(NO_SAMPLE)
  for (let at = 0; at < rows.rows; at++)
    starts[getNumber(order?.rows[at] ?? at)] = Math.max(0, at + 1 - form.rows)
  if (order) checkWindows({ ...order, rows: order.rows.map(getNumber) }, form, reasons)
  for (let number = starts.indexOf(NO_SAMPLE); number >= 0; number = starts.indexOf(NO_SAMPLE, number + 1))
    if (!reasons.has(number)) reasons.set(number, 'it repeats another row, or its local time is ambiguous')
  return {
    starts,
    order: order?.rows,
    features: order ? pickRows(features, rows.rows, order.rows) : features,
  }
}

function checkWindows({ rows, times, ends }: RowOrder, form: WindowSpec, reasons: Map<number, string>): void {
  let first = 0
  for (const end of ends) {
    const whole = cutWindows(times.subarray(first, end), form)
    for (let at = first, lastBad = -Infinity; at < end; at++) {
      const number = rows[at] as number
      const start = at + 1 - form.rows
      if (reasons.has(number)) lastBad = at
      else if (start < first) reasons.set(number, `fewer than the ${form.rows} rows of a window end here`)
      else if (!includesSorted(whole, start - first))
        reasons.set(number, 'its window spans a gap or a repeated time')
      else if (lastBad >= start) reasons.set(number, 'an earlier row of its window is unusable')
    }
    first = end
  }
}

function describeSteps(
  { times, groups }: Rows,
  { time, groupBy = [], groupNumbers }: NonNullable<TracedRows['steps']>,
) {
  const cells = groupNumbers.listGroupCells(groupBy)
  return new Map([
    [time?.column ?? 'time', Array.from(times ?? [], (ms) => new Date(ms).toJSON())],
    ...groupBy.map((name, at): [string, string[]] => [
      name,
      Array.from(groups ?? [], (group) => cells[group]?.[at] ?? ''),
    ]),
  ])
}
