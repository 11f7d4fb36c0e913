// Assigns each file column its role: feature, label or key.
import { type ParsedCell, parseNumber } from './parse-cell.ts'
import type { KeyColumn, RowKeySettings } from './row-keys.ts'
import { Classes } from './classes.ts'
import type { DecimalMark } from './decimal-marks.ts'
import { type DeclaredMissing, isMissing } from './missing.ts'
import { UnreadableError } from './errors.ts'
import { quote } from './diagnosis.ts'

export interface ModelColumns extends RowKeySettings {
  readonly labelColumns: readonly string[]
  /** In model input order. Default: every non-label column. */
  readonly featureColumns?: readonly string[] | undefined
  /** Feature columns that may have missing values, which are read as NaN. */
  readonly optionalColumns?: readonly string[] | undefined
  /** Category names of each categorical feature, index 0 first. */
  readonly featureCategories?: Readonly<Record<string, readonly string[]>> | undefined
  /** Class names in the label columns, class 0 first. Default: labels are numeric. */
  readonly labelClasses?: readonly string[] | undefined
  /** Partition keys. A file column that has a key's name is a feature only if the model names that column. */
  readonly partitionColumns?: readonly string[] | undefined
}

/** A time or group column. */
export interface KeyRole extends ColumnRole {
  readonly key: KeyColumn
}

/** A column that the model uses. A column can be both a feature and a label. */
export interface ColumnRole {
  readonly column: number
  /** Identifies the column in messages. Includes its name only if a manifest mentions that name. */
  readonly title: string
  /** Maps class or category names to indices. Absent for numeric columns. */
  readonly classes: ReadonlyMap<string, number> | undefined
  readonly isOptional?: boolean
  readonly isLabel?: boolean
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
export function readCell(
  cell: string,
  role: ColumnRole,
  { decimal, missing }: CellFormat,
): ParsedCell | undefined {
  const { classes, isOptional, key } = role
  if (key) return withoutMark(key.read(cell))
  const listed = withoutMark(classes?.get(cell.trim()))
  if (listed) return listed
  const isDeclaredMissing = missing.has(cell)
  if (isOptional && (isDeclaredMissing || isMissing(cell))) return { value: NaN, use: 0 }
  return classes || isDeclaredMissing ? undefined : parseNumber(cell, decimal)
}

const toClasses = (texts: readonly string[] | undefined): ColumnRole['classes'] => texts && new Classes(texts)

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

  get title(): string {
    return `column ${this.column + 1}`
  }
}

export function assignRoles(
  columns: readonly string[],
  { places, keyColumns }: { places: ReadonlyMap<string, number>; keyColumns: readonly KeyColumn[] },
  { labelColumns, featureColumns, ...model }: ModelColumns,
): Roles {
  const named = (names: readonly string[], classes?: ColumnRole['classes']): ColumnRole[] =>
    names.map((name) => ({ column: places.get(name) ?? -1, title: `column ${quote(name)}`, classes }))
  const labels = named(labelColumns, toClasses(model.labelClasses)).map((role) => ({
    ...role,
    isLabel: true,
  }))
  const keys = keyColumns.flatMap((key) => named([key.name]).map((role) => ({ ...role, key })))
  if (featureColumns) {
    const optional = new Set(model.optionalColumns)
    const features = featureColumns.flatMap((name) =>
      named([name], toClasses(model.featureCategories?.[name])).map((role) => ({
        ...role,
        isOptional: optional.has(name),
      })),
    )
    return { labels, keys, features }
  }
  const unused = new Set(model.partitionColumns)
  const taken = new Set([...labels, ...keys].map(({ column }) => column))
  const features: ColumnRole[] = []
  for (let column = 0; column < columns.length; column++)
    if (!taken.has(column) && (unused.size === 0 || !unused.has(columns[column]?.trim() ?? '')))
      features.push(new UnnamedFeature(column))
  return { labels, keys, features }
}

export function checkUniqueNames(columns: readonly string[]): void {
  const places = new Map<string, number>()
  for (const [place, name] of columns.entries()) {
    const first = places.get(name)
    if (first !== undefined)
      throw new UnreadableError(`the header gives columns ${first + 1} and ${place + 1} the same name`)
    places.set(name, place)
  }
}
