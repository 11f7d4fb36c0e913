// The rules of a table's inputs and labels, with their defaults, and the counts of what the rules did.
import { formatList } from '#util/text/shorten.ts'
import { type AggregateKind, isOutOfRange } from '../readings/rules.ts'
import { ALL_COLUMNS, BAD_READING, combinesRows, createRuleFinder } from '../table/column-rules.ts'
import { quote } from '../table/diagnosis.ts'
import { MismatchError } from '../table/errors.ts'
import { listKeyColumns } from '../table/row-keys.ts'
import type { ColumnRules } from '../table/settings.ts'
import type { SourceSettings } from './data-source.ts'

export interface StepSettings extends SourceSettings {
  readonly maximumBytes: number
  readonly window?: { readonly rows: number } | undefined
  readonly ahead?: number | undefined
}

type Event = keyof typeof EVENTS

export interface ReadingColumn extends ColumnRules {
  readonly aggregate: AggregateKind
  /** Whether a row without this value gives no sample. */
  readonly isRequired: boolean
  /** Readers store an unknown category like any other bad reading. */
  readonly badEvent: Event
  /** Names the column in notes. */
  readonly title: string
  readonly counts: Record<Event, number>
}

const EVENTS = {
  bad: 'readings that are missing or infinite',
  unknown: 'values that are not among the categories or classes',
  outOfRange: 'readings outside validRange',
  held: 'values that are held from an earlier reading',
  repeated: 'readings with the time of the previous one, as from overlapping files or a missing groupBy',
}
const OF_CLASSES: readonly AggregateKind[] = ['Last', 'Minimum', 'Maximum']
const MAX_NAMES = 5

export const getStepSeconds = ({ stepSeconds, longForm }: SourceSettings): number | undefined =>
  stepSeconds ?? longForm?.stepSeconds

export class ReadingColumns {
  /** The inputs, and then the labels. */
  readonly all: readonly ReadingColumn[]
  readonly #settings: StepSettings
  readonly #unused: Set<string>

  constructor(inputs: readonly string[], labels: readonly string[], settings: StepSettings) {
    const {
      featureColumns,
      featureCategories = {},
      labelClasses,
      ignoredLabels,
      window,
      ahead = 0,
    } = settings
    const findRules = createRuleFinder(settings)
    const optional = new Set(settings.optionalColumns)
    this.#settings = settings
    this.#unused = new Set(settings.columns?.map(({ name }) => name).filter((name) => name !== ALL_COLUMNS))
    const describe = (name: string, hasClasses: boolean, isState = hasClasses) => {
      const rules = findRules(name) ?? { name: ALL_COLUMNS }
      this.#unused.delete(rules.name)
      checkConversion(rules, hasClasses, settings)
      const { aggregate, ...others } = hasClasses ? fitToClasses(rules, settings) : rules
      const badEvent: Event = hasClasses && rules.whenUnknown === 'Missing' ? 'unknown' : 'bad'
      return {
        ...others,
        badEvent,
        aggregate: aggregate ?? (isState || !settings.stepSeconds ? 'Last' : 'Mean'),
      }
    }
    const columns = [
      ...inputs.map((name) => ({
        ...describe(name, Object.hasOwn(featureCategories, name)),
        isRequired: !optional.has(name),
        // Notes leave the node, so they name only the columns that a manifest names.
        title: featureColumns ? quote(name) : 'the inputs',
      })),
      ...labels.map((name) => ({
        ...(name === settings.weightColumn
          ? { ...describe(name, false), validRange: undefined }
          : describe(name, labelClasses !== undefined, (labelClasses ?? ignoredLabels) !== undefined)),
        isRequired: name === settings.weightColumn || (window?.rows ?? 1) + ahead === 1,
        title: `label ${quote(name)}`,
      })),
    ]
    checkKeys(this.#unused, settings)
    this.all = columns.map((column, index) => ({
      ...column,
      // A column can be both an input and a label, and held values are kept by name.
      name: String(index),
      ...(this.#isStatistics && column.aggregate !== 'Count' && { carryForwardSeconds: undefined }),
      counts: { bad: 0, unknown: 0, outOfRange: 0, held: 0, repeated: 0 },
    }))
  }

  /** The floors of a Statistics task count rows, so a held value would pass them by itself. */
  get #isStatistics(): boolean {
    return this.#settings.otherCategory === true
  }

  /** Returns the converted reading. A bad one is counted, and gives NaN. */
  convert(index: number, value: number): number {
    const column = this.all[index] as ReadingColumn
    const { counts, scale = 1, offset } = column
    const converted = Math.fround(offset === undefined ? value * scale : value * scale + offset)
    if (value === BAD_READING || Math.abs(converted) === Infinity) counts[column.badEvent] += 1
    else if (isOutOfRange(value, column)) counts.outOfRange += 1
    else return converted
    return NaN
  }

  listNotes(): string[] {
    const { columns, protectedUnit } = this.#settings
    if (!columns && !protectedUnit && !combinesRows(this.#settings)) return []
    const notes = Object.entries(EVENTS).flatMap(([event, text]) => {
      const sums = new Map<string, number>()
      for (const { title, counts } of this.all)
        sums.set(title, (sums.get(title) ?? 0) + counts[event as Event])
      const parts = [...sums].flatMap(([title, count]) => (count > 0 ? `${count} in ${title}` : []))
      return parts.length > 0 ? `${text}: ${formatList(parts, MAX_NAMES)}` : []
    })
    if (this.#unused.size > 0)
      notes.push(
        `the data set's columns list ${formatList([...this.#unused].map(quote), MAX_NAMES)}, which the model does not use`,
      )
    if (this.#isStatistics && columns?.some(({ carryForwardSeconds }) => carryForwardSeconds))
      notes.push('statistics describe real readings, so carryForwardSeconds does not apply')
    return notes
  }
}

/** Classes are stored as indices, so they take no range, mean, sum or count from "*". */
function fitToClasses(rules: ColumnRules, { columns }: StepSettings): ColumnRules {
  const own = rules.name === ALL_COLUMNS ? undefined : columns?.find(({ name }) => name === rules.name)
  const { aggregate = OF_CLASSES.find((kind) => kind === rules.aggregate) ?? 'Last', validRange } = own ?? {}
  if (validRange || !OF_CLASSES.includes(aggregate))
    throw new MismatchError(
      `column ${quote(rules.name)} holds classes or categories; in the data set's columns, give it no validRange, and the aggregate Last, Minimum or Maximum`,
    )
  return { ...rules, aggregate, validRange }
}

/** Classes have no unit, and a weight is read without rules. */
function checkConversion(
  { name, scale, offset, values }: ColumnRules,
  hasClasses: boolean,
  { weightColumn }: StepSettings,
): void {
  if (hasClasses && (scale ?? offset) !== undefined)
    throw new MismatchError(
      `column ${quote(name)} holds classes or categories; in the data set's columns, give it values instead of scale and offset`,
    )
  if (values && name === weightColumn)
    throw new MismatchError(
      `weightColumn ${quote(name)} must hold numbers; remove its values from the data set's columns`,
    )
}

/** Times, groups and filters are read as they are written. */
function checkKeys(unused: ReadonlySet<string>, settings: StepSettings): void {
  const keys = listKeyColumns(settings)
  for (const { name, values, scale, offset } of settings.columns ?? [])
    if (unused.has(name) && keys.includes(name) && (values ?? scale ?? offset) !== undefined)
      throw new MismatchError(
        `column ${quote(name)} is no input or label, so it cannot be converted; remove it from the data set's columns`,
      )
}
