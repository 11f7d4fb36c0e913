// Presents collected rows as the tables of `init`, and fits its proposal to a sensor, which stores only numbers.
import { type ColumnTable, toCells } from '#data-readers/cells/table.ts'
import { normalizeClass } from '#data-readers/table/classes.ts'
import type { Row } from '#edge-agent/collector/row.ts'
import type { Proposal } from '../proposal.ts'
import type { ProposedSensor, PropertyFields } from './sensor.ts'

export const TIME = 'time'
export const DEVICE = 'device'
const MAX_CELLS = 1_000_000

export function toTables({ rows, fields }: ProposedSensor): Map<string, ColumnTable> {
  const toTable = (all: readonly Row[]): ColumnTable => {
    // The first and last rows of a device may lack values only because listening began or ended.
    const trimmed = [...Map.groupBy(all, ({ device }) => device).values()].flatMap((own) => {
      const isWhole = ({ values }: Row): boolean => !values.includes(null)
      const first = own.findIndex(isWhole)
      return first < 0 ? own : own.slice(first, own.findLastIndex(isWhole) + 1)
    })
    const kept = trimmed
      .sort((one, other) => one.timeMs - other.timeMs)
      .slice(0, MAX_CELLS / fields.length / rows.size)
    const properties = fields.map(({ property: { name, values: words } }, at) => {
      const format = (value: number | null = null): string =>
        value === null ? '' : (words?.[value]?.text ?? String(value))
      return [name, toCells(kept.map(({ values }) => format(values[at])))] as const
    })
    const times = toCells(kept.map(({ timeMs }) => new Date(timeMs).toISOString()))
    return {
      rows: kept.length,
      columns: new Map([[TIME, times], [DEVICE, toCells(kept.map(({ device }) => device))], ...properties]),
    }
  }
  return new Map([...rows].map(([node, all]) => [node, toTable(all)]))
}

/** Returns the model for numbers in place of words, and the properties that map the words. Unused words are not stored. */
export function encodeWords(
  { fields, comments }: Proposal['model'],
  all: readonly PropertyFields[],
): { model: Proposal['model']; properties: PropertyFields[] } {
  const hasWords = new Set(all.flatMap(({ name, values }) => (values ? name : [])))
  /** By property: the words that 0, 1, 2… stand for. */
  const codes = new Map<string, readonly string[]>()
  const inputs = fields.inputs?.map((input) => {
    const columns = input.columns?.map((column) => {
      if (!hasWords.has(column.name) || !column.categories) return column
      codes.set(column.name, column.categories)
      return { ...column, categories: column.categories.map((_, index) => String(index)) }
    })
    return { ...input, ...(columns && { columns }) }
  })
  const outputs = fields.outputs?.map((output) => {
    const { column = '', classes } = output
    if (!hasWords.has(column) || !classes) return output
    // Only thresholds let classes have other names than the stored values, and class 0 has the highest values.
    codes.set(column, classes.toReversed())
    return { ...output, below: classes.slice(1).map((_, index) => classes.length - index - 1.5) }
  })
  const properties = all.flatMap((property) => {
    const words = codes.get(property.name)?.map(normalizeClass)
    if (!property.values) return property
    const values = property.values
      .map(({ text }) => ({ text, value: words?.indexOf(normalizeClass(text)) ?? -1 }))
      .filter(({ value }) => value >= 0)
    return values.length > 0 ? { ...property, values } : []
  })
  return { model: { fields: { inputs, outputs }, comments }, properties }
}
