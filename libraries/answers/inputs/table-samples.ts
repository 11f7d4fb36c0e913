// Gives each row or step of a table a sample. With a window, that is the window which ends at the row.
import type { DatasetConfiguration as Settings } from '#data-readers/configuration.ts'
import { measureFeatures } from '#data-readers/read.ts'
import { toArrayNames } from '#data-readers/table/arrays.ts'
import { createRuleFinder } from '#data-readers/table/column-rules.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import type { ColumnRules } from '#data-readers/table/settings.ts'
import type { Rows } from '#data-readers/table/table.ts'
import { type RowOrder, sortRows } from '#data-readers/windows/row-order.ts'
import { toWindowSpec } from '#data-readers/windows/samples.ts'
import { pickRows } from '#data-readers/windows/select.ts'
import { cutWindows, type WindowSpec } from '#data-readers/windows/windows.ts'
import { formatValueName, listWindowValues } from '#training/data/windows.ts'
import { includesSorted } from '#util/binary-search.ts'
import type { TensorDescription } from '../tensors.ts'
import { describeGaps } from './gaps.ts'
import { createEncoder, type Samples } from './samples.ts'
import type { TracedRows } from './traced-source.ts'

const NO_SAMPLE = 2 ** 32 - 1

/** Throws if the table does not fit the inputs. `path` names the table in errors. */
export function toTableSamples(
  rows: TracedRows,
  settings: Settings,
  inputs: readonly TensorDescription[],
  path: string,
): Samples {
  const { trace, steps, featureColumns } = rows
  const window = settings.window ?? { rows: 1, order: 'RowsFirst' }
  const [count, reasons] = steps ? [rows.rows, new Map<number, string>()] : [trace.count, trace.reasons]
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
    listNotes: () => describeGaps(rows, order, { reasons, noun }, settings),
  }
}

/** Records in `reasons` that a row gets no prediction if it lacks a required value. */
export function checkValues(
  rows: Pick<Rows, 'features' | 'featureColumns' | 'numbers' | 'arrays'>,
  settings: Settings,
  reasons: Map<number, string>,
): void {
  const { features, numbers } = rows
  const { optionalColumns, padding } = settings
  if (!features.includes(NaN)) return
  const findRules = createRuleFinder(settings)
  const names = toArrayNames(rows.featureColumns, rows.arrays)
  const optional = new Set(optionalColumns)
  const width = names.length
  for (let at = 0; at < features.length; at++) {
    if (!Number.isNaN(features[at])) continue
    const name = names[at % width] ?? ''
    const row = Math.floor(at / width)
    const number = numbers?.[row] ?? row
    if (reasons.has(number) || padding?.[name] || optional.has(name)) continue
    reasons.set(number, `column ${quote(name)} is missing${describeRules(findRules(name))}`)
  }
}

/** The readers store a value that the rules reject like an empty cell. */
function describeRules({ validRange, whenUnknown }: Partial<ColumnRules> = {}): string {
  if (whenUnknown === 'Missing') return ', or is not one of its categories'
  const { minimum = -Infinity, maximum = Infinity } = validRange ?? {}
  return validRange ? `, or is outside its valid range from ${minimum} to ${maximum}` : ''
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
