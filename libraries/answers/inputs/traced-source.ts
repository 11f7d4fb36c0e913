// Reads a table as a node does, but remembers every row of the files: its kept cells, and why it cannot be used.
import { BAD_READING, combinesRows } from '#data-readers/table/column-rules.ts'
import { describeError } from '#data-readers/table/errors.ts'
import { KeyColumn } from '#data-readers/table/key-column.ts'
import type { Limits, TableSettings } from '#data-readers/table/settings.ts'
import type { Rows } from '#data-readers/table/table.ts'
import { DataSource, type RawTable, type SourceSettings } from '#data-readers/windows/data-source.ts'
import { dropRows } from '#data-readers/windows/drop-rows.ts'
import { listIndices } from '#data-readers/windows/select.ts'
import { findFirst } from '#util/binary-search.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'

/** Its `count` rows are numbered across all files. */
interface Trace {
  count: number
  readonly kept: Map<string, string[]>
  readonly reasons: Map<number, string>
  readonly strays: number[]
  /** For each column, the rows whose value is not a known category. Empty if rows are combined into time steps. */
  readonly unknown: Map<string, Set<number>>
}

/** A data set may be read several times with other guesses, so each table carries its own trace. */
export interface TracedRows extends Rows {
  readonly trace: Trace
  /** Set if the rows are combined into steps, which no longer correspond to those of the files. */
  readonly steps: RawTable['settings'] | undefined
}

class TextColumn extends KeyColumn {
  override readonly nonScalar = ''
  readonly texts: string[] = []

  constructor(name: string) {
    super(
      name,
      () => 0,
      () => ({ what: 'is not a single value', remedies: [] }),
    )
  }

  override put(row: number, cell: string): boolean {
    this.texts[row] = cell.trim()
    return true
  }
}

export class TracedSource extends DataSource {
  readonly #keep: readonly string[]
  #trace: Trace

  constructor(path: string, limits: Limits, keep: readonly string[]) {
    super(path, limits, describeError)
    this.#keep = keep
    this.#trace = this.#createTrace()
  }

  override async read(given: SourceSettings): Promise<RawTable> {
    const hasSteps = given.longForm !== undefined || combinesRows(given)
    if (hasSteps && this.#keep.length > 0)
      throw new RangeError(
        "--keep: the rows are combined into steps, and the output has each step's time and group; remove the flag",
      )
    const trace = (this.#trace = this.#createTrace())
    const raw = await super.read(given)
    if (!hasSteps) traceUnknown(raw.table, given, trace)
    const numbers = sequentialIndices(trace.count)
    const table: TracedRows = {
      ...raw.table,
      trace,
      steps: hasSteps ? raw.settings : undefined,
      ...(!hasSteps && { numbers }),
    }
    // In a series of mere file order, a broken line must stay, so that no window spans it.
    if (trace.strays.length === 0 || !(given.time ?? given.groupBy ?? given.where)) return { ...raw, table }
    const dropped = new Uint8Array(table.rows)
    for (const row of trace.strays) dropped[row] = 1
    const strays = Uint32Array.from(trace.strays).sort()
    const clockChanges = raw.clockChanges
      .filter(({ row }) => dropped[row] === 0)
      .map(({ row, shift }) => ({ row: row - findFirst(strays, (stray) => stray > row), shift }))
    // The trace has their reasons, so they do not count as skipped.
    return {
      ...raw,
      clockChanges,
      table: { ...dropRows(table, dropped, 'brokenLine'), skipped: table.skipped ?? {} },
    }
  }

  protected override async readWide(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
    const { kept, reasons, strays, count } = this.#trace
    const extraKeys = this.#keep.map((name) => new TextColumn(name))
    const table = await this.readTable(path, { ...settings, extraKeys, keepsBadRows: true }, limits)
    for (const { name, texts } of extraKeys) {
      const all = kept.get(name) as string[]
      const constant = settings.partitionValues?.get(name)
      for (let row = 0; row < table.rows; row++) all.push(constant ?? texts[row] ?? '')
    }
    for (const [row, { problem, isStray }] of table.badRows ?? []) {
      // A directory such as site=other can filter all rows after they were read.
      if (row >= table.rows) continue
      reasons.set(count + row, problem)
      if (isStray) strays.push(count + row)
    }
    this.#trace.count += table.rows
    return table
  }

  protected async readTable(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
    return await super.readWide(path, settings, limits)
  }

  #createTrace(): Trace {
    const kept = new Map<string, string[]>(this.#keep.map((name) => [name, []]))
    return { count: 0, kept, reasons: new Map(), strays: [], unknown: new Map() }
  }
}

/** Records the cells with an unknown category now, because they later become NaN and look like empty cells. */
function traceUnknown(
  { rows, features, featureColumns }: Rows,
  { featureCategories = {} }: SourceSettings,
  { unknown }: Trace,
): void {
  for (const [column, name] of featureColumns.entries()) {
    if (!Object.hasOwn(featureCategories, name)) continue
    const isUnknown = (row: number): boolean => features[row * featureColumns.length + column] === BAD_READING
    unknown.set(name, new Set(listIndices(rows, isUnknown)))
  }
}
