// Assigns each file column its role: feature, label or key.
import { type ParsedCell, parseNumber, isBlank } from './parse-cell.ts'
import type { KeyColumn } from './row-keys.ts'
import type { ModelColumns, ColumnRules } from './settings.ts'
import { type FoundArray, locateNames } from './arrays.ts'
import { Classes } from './classes.ts'
import type { DecimalMark } from './decimal-marks.ts'
import { type DeclaredMissing, isMissing, isMissingNumber } from './missing.ts'
import { UnreadableError } from './errors.ts'
import { quote } from './diagnosis.ts'
import { BAD_READING, createRuleFinder, findReplacement, removeUnit } from './column-rules.ts'
import { SWITCH_WORDS } from '../readings/rules.ts'

/** A time or group column. */
export interface KeyRole extends ColumnRole {
  readonly key: KeyColumn
}

/** A column that the model uses. A column can be both a feature and a label. */
export interface ColumnRole {
  readonly column: number
  /** Identifies the column in messages. Includes its name only if a manifest mentions that name. */
  readonly title: string
  /** The number in the title of a column without a name. */
  readonly number?: number
  /** Maps class or category names to indices. Absent for numeric columns. */
  readonly classes: ReadonlyMap<string, number> | undefined
  readonly isOptional?: boolean
  /** A column with rules is always optional. */
  readonly rules?: ColumnRules
  readonly isLabel?: boolean
  /** The weights are stored with the labels, but a row cannot lack its weight. */
  readonly isWeight?: boolean
  /** The index for values that `classes` lacks. If absent, they are invalid. */
  readonly other?: number | undefined
  readonly key?: KeyColumn
}

export interface Roles {
  readonly features: readonly ColumnRole[]
  readonly labels: readonly ColumnRole[]
  readonly keys: readonly KeyRole[]
}

export interface CellFormat {
  readonly decimal: DecimalMark | undefined
  readonly missing: DeclaredMissing
}

/** Returns undefined if the cell is invalid for its role. */
export function readCell(cell: string, role: ColumnRole, form: CellFormat): ParsedCell | undefined {
  const replacement = role.rules && findReplacement(cell, role.rules)
  if (replacement === undefined) return readText(cell, role, form)
  // A manifest's number says nothing about the file's decimal mark.
  return withoutMark(readText(replacement, role, { ...form, decimal: '.' })?.value)
}

/** Whether a number in the column may stand for another value, so that no reader may copy it. */
export const isLookedUp = ({ classes, rules }: ColumnRole): boolean =>
  (classes ?? rules?.values) !== undefined

export const isNeighbor = (cell: string, { classes }: ColumnRole): boolean =>
  classes instanceof Classes && classes.isNeighbor(cell.trim())

function readText(cell: string, role: ColumnRole, { decimal, missing }: CellFormat): ParsedCell | undefined {
  const { classes, isOptional, key, rules } = role
  if (key) return withoutMark(key.read(cell))
  const listed = withoutMark(classes?.get(cell.trim()))
  if (listed && !(rules?.whenUnknown === 'Missing' && isNeighbor(cell, role))) return listed
  const text = rules ? toPlainReading(cell, rules, missing) : cell
  if (missing.has(text) || (isOptional && lacksValue(text, role)))
    return withoutMark(toMissingValue(cell, role))
  return classes ? withoutMark(toUnknownValue(role)) : parseNumber(text, decimal)
}

function toUnknownValue({ other, rules }: ColumnRole): number | undefined {
  return other ?? (rules?.whenUnknown === 'Missing' ? BAD_READING : undefined)
}

export function lacksValue(cell: string, { classes }: Pick<ColumnRole, 'classes'>): boolean {
  return classes ? isMissing(cell) : isMissingNumber(cell)
}

function toMissingValue(cell: string, { isOptional, rules }: ColumnRole): number | undefined {
  if (!isOptional) return undefined
  return rules && !isBlank(cell) ? BAD_READING : NaN
}

/** Removes the unit, and turns on and off into booleans as a collector does. */
export function toPlainReading(
  cell: string,
  { unit }: Pick<ColumnRules, 'unit'>,
  missing: DeclaredMissing,
): string {
  if (missing.has(cell)) return cell
  const state = SWITCH_WORDS.get(cell.trim().toLowerCase())
  return state === undefined ? removeUnit(cell, unit) : String(state === 1)
}

export function withRules(role: ColumnRole, rules: ColumnRules | undefined): ColumnRole {
  return rules && !role.isWeight && !role.key ? { ...role, title: role.title, rules, isOptional: true } : role
}

function withoutMark(value: number | undefined): ParsedCell | undefined {
  return value === undefined ? undefined : { value, use: 0 }
}

/** An image can have 150,000 features, so the title is built only when a message needs it. */
class UnnamedFeature implements ColumnRole {
  readonly column: number
  readonly classes = undefined

  constructor(column: number) {
    this.column = column
  }

  get number(): number {
    return this.column + 1
  }

  get title(): string {
    return `column ${this.number}`
  }
}

const WEIGHT = { classes: undefined, isLabel: true, isWeight: true }

interface Places {
  readonly places: ReadonlyMap<string, number>
  readonly keyColumns: readonly KeyColumn[]
  /** The names that stand for all elements of an array. */
  readonly arrays?: ReadonlyMap<string, FoundArray>
}

export function assignRoles(
  columns: readonly string[],
  { places, keyColumns, arrays }: Places,
  model: ModelColumns,
): Roles {
  const findRules = createRuleFinder(model)
  const named = (name: string, traits: Omit<ColumnRole, 'column' | 'title'>): ColumnRole[] => {
    const title = `${arrays?.has(name) ? 'array' : 'column'} ${quote(name)}`
    const positions = arrays?.get(name)?.positions ?? [places.get(name) ?? -1]
    const rules = findRules(name)
    return positions.map((column) => withRules({ column, title, ...traits }, rules))
  }
  const { labelColumns, labelClasses, featureColumns } = model
  const classes = labelClasses && new Classes(labelClasses, model.ignoredLabels)
  const labels = labelColumns.flatMap((name) =>
    named(name, name === model.weightColumn ? WEIGHT : { classes, isLabel: true }),
  )
  const keys = keyColumns.flatMap((key) =>
    named(key.name, { classes: undefined, key }).map((role) => ({ ...role, key })),
  )
  if (!featureColumns)
    return {
      labels,
      keys,
      features: listOtherColumns(columns, [...labels, ...keys], model).map((role) =>
        withRules(role, findRules(columns[role.column]?.trim() ?? '')),
      ),
    }
  const optional = new Set(model.optionalColumns)
  const features = featureColumns.flatMap((name) => {
    const categories = model.featureCategories?.[name]
    return named(name, {
      classes: categories && new Classes(categories),
      isOptional: optional.has(name),
      ...(model.otherCategory && { other: categories?.length }),
    })
  })
  return { labels, keys, features }
}

function listOtherColumns(
  columns: readonly string[],
  roles: readonly ColumnRole[],
  { partitionColumns, unusedColumns = [], rename }: ModelColumns,
): ColumnRole[] {
  const partitions = new Set(partitionColumns)
  const unused = locateNames(unusedColumns, columns, rename).positions
  const taken = new Set([...roles.map(({ column }) => column), ...unused])
  const features: ColumnRole[] = []
  for (let column = 0; column < columns.length; column++)
    if (!taken.has(column) && (partitions.size === 0 || !partitions.has(columns[column]?.trim() ?? '')))
      features.push(new UnnamedFeature(column))
  return features
}

/** Columns that the model does not use may share a name. */
export function checkUniqueNames(columns: readonly string[], used: readonly ColumnRole[]): void {
  const isUsed = new Set(used.map(({ column }) => column))
  const places = new Map<string, number>()
  for (const [place, name] of columns.entries()) {
    const first = places.get(name)
    if (first === undefined) places.set(name, place)
    else if (isUsed.has(first) || isUsed.has(place))
      throw new UnreadableError(
        `the header gives columns ${first + 1} and ${place + 1} the same name; to use the first, give it another name in the data set's rename`,
      )
  }
}
