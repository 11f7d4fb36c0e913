// Presents collected rows as the tables of `init`, and fits its proposal to a sensor, which stores only numbers.
import { type ColumnTable, toCells } from '#data-readers/cells/table.ts'
import { normalizeClass } from '#data-readers/table/classes.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import type { Row } from '#edge-agent/collector/row.ts'
import { type Decision, type ModelFields, set, warn } from '../decisions.ts'
import type { PropertyFields, ProposedSensor } from './sensor.ts'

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

/** Numbers the text categories that the model uses, and returns properties that map each text to its number. */
export function encodeWords(
  { inputs = [], outputs = [] }: ModelFields,
  all: readonly PropertyFields[],
  hasSteps: boolean,
): { decisions: Decision[]; properties: PropertyFields[] } {
  const hasWords = new Set(all.flatMap(({ name, values }) => (values ? name : [])))
  /** By property: the words that 0, 1, 2… stand for. */
  const codes = new Map<string, readonly string[]>()
  /** The names of the category inputs whose values already arrive as numbers. */
  const numbered = new Set<string>()
  const ofInputs = inputs.flatMap(({ columns = [] }, at) =>
    columns.flatMap(({ name, categories }, place): Decision | [] => {
      if (!categories) return []
      if (!hasWords.has(name)) {
        numbered.add(name)
        return warn(
          name,
          `init heard ${categories.length} values of ${quote(name)}, and a node does not train if it has another one`,
          { flag: 'add all that can occur to its categories in the EdgeModel' },
        )
      }
      codes.set(name, categories)
      return set(`model.inputs.${at}.columns.${place}.categories`, [...categories.keys()].map(String))
    }),
  )
  const ofOutputs = outputs.flatMap(({ column = '', classes }, at) => {
    if (!hasWords.has(column) || !classes) return []
    // Only thresholds let classes have other names than the stored values, and class 0 has the highest values.
    codes.set(column, classes.toReversed())
    return set(
      `model.outputs.${at}.below`,
      classes.slice(1).map((_, index) => classes.length - index - 1.5),
    )
  })
  const properties = all.flatMap((property) => {
    const words = codes.get(property.name)?.map(normalizeClass)
    // When a time step combines several readings, keep the last category code, because a mean of codes is meaningless.
    if (hasSteps && numbered.has(property.name)) return { ...property, aggregate: 'Last' as const }
    if (!property.values) return property
    const values = property.values
      .map(({ text }) => ({ text, value: words?.indexOf(normalizeClass(text)) ?? -1 }))
      .filter(({ value }) => value >= 0)
    return values.length > 0 ? { ...property, values } : []
  })
  return { decisions: [...ofInputs, ...ofOutputs], properties }
}
