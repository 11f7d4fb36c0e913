// Reads JSON records with the code that reads a node's rows. Each record gets a sample, or the reason why it has none.
import type { DatasetConfiguration as Settings } from '#data-readers/configuration.ts'
import { TypedCells } from '#data-readers/formats/common/typed-cells.ts'
import { assignRoles, type ColumnRole } from '#data-readers/table/columns.ts'
import { ReadingColumns } from '#data-readers/windows/reading-columns.ts'
import { pickRows } from '#data-readers/windows/select.ts'
import { memoize } from '#util/memoize.ts'
import type { ModelInterface, TensorDescription } from '../tensors.ts'
import { RecordFields } from './record-fields.ts'
import { readRecordTable } from './record-table.ts'
import type { Samples } from './samples.ts'
import { isSeries, resolveSettings } from './settings.ts'
import { checkValues } from './table-samples.ts'

const getSettings = memoize((model: ModelInterface): Settings => {
  const { collected, stepSeconds, ...settings } = resolveSettings(model, { path: '/instances' })
  const { window } = settings
  // Records have no use for a decimal comma, and a guess would let one record change how another is read.
  const common = { ...settings, csv: { decimal: '.' as const }, keepsBadRows: true }
  if (!collected) return { ...common, stepSeconds }
  // As for a collector, each record of a sensor is one step.
  return {
    ...common,
    window: window && { ...window, maximumGapSeconds: window.maximumGapSeconds ?? stepSeconds },
  }
})

/** The model must name its columns. Throws a reader's error if no record can be scored. */
export function readRecords(records: readonly unknown[], model: ModelInterface): Samples | Promise<Samples> {
  return getRowReader(model)?.read(records) ?? readRecordTable(records, getSettings(model), model)
}

/** Most models take each record as one row of their only input. That needs no table, which is slow to set up. */
const getRowReader = memoize((model: ModelInterface): RowReader | undefined => {
  const settings = getSettings(model)
  const [input, other] = model.inputs
  const { type, shape = [], columns = [] } = input ?? {}
  const isRow = type === 'float32' && shape.length === 2 && shape[1] === columns.length
  const isPlain = isRow && !other && !isSeries(settings) && !settings.calendar
  return input && isPlain && !columns.some(({ size }) => size) ? new RowReader(settings, input) : undefined
})

class RowReader {
  readonly #settings: Settings
  readonly #input: TensorDescription
  readonly #names: readonly string[]
  readonly #fields: RecordFields
  readonly #roles: readonly ColumnRole[]
  readonly #converter: ReadingColumns | undefined

  constructor(settings: Settings, input: TensorDescription) {
    const names = settings.featureColumns ?? []
    const places = new Map(names.map((name, place) => [name, place]))
    this.#settings = settings
    this.#input = input
    this.#names = names
    this.#fields = new RecordFields(names, settings)
    this.#roles = assignRoles(names, { places, keyColumns: [] }, settings).features
    this.#converter = settings.columns && new ReadingColumns(names, [], settings)
  }

  read(records: readonly unknown[]): Samples {
    const { name, type } = this.#input
    const width = this.#names.length
    const features = new Float32Array(records.length * width)
    const reasons = new Map<number, string>()
    const cells = new TypedCells(this.#settings, 'row', new Set())
    for (let row = 0; row < records.length; row++) {
      const values = this.#fields.read(records[row])
      const problem = this.#fields.findProblem(values)
      if (problem === undefined) this.#readRow(values, cells, features, row)
      else reasons.set(row, problem)
    }
    for (const [row, { problem }] of cells.badRows ?? []) reasons.set(row, problem)
    checkValues({ features, featureColumns: this.#names }, this.#settings, reasons)
    const encode = (samples: Uint32Array) => {
      const isAll = samples.length === records.length && samples.every((sample, at) => sample === at)
      const data = isAll ? features : pickRows(features, records.length, samples)
      return [{ name, type, shape: [samples.length, width], data }]
    }
    return { count: records.length, noun: 'row', kept: new Map(), reasons, encode, listNotes: () => [] }
  }

  #readRow(values: readonly unknown[], cells: TypedCells, into: Float32Array, row: number): void {
    const roles = this.#roles
    for (let at = 0; at < roles.length; at++) {
      const value = cells.toNumber(values[at], roles[at] as ColumnRole, row + 1)
      into[row * roles.length + at] = this.#converter?.convert(at, Math.fround(value)) ?? value
    }
  }
}
