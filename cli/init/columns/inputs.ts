// Describes columns as the entries of an EdgeModel's `inputs`.
import { sum, sumBy } from '#util/sum.ts'
import type { DatasetFields, ModelFields } from '../decisions.ts'
import type { Profile } from './profile.ts'

type InputFields = NonNullable<ModelFields['inputs']>[number]
export type ColumnFields = NonNullable<InputFields['columns']>[number]

/** How a model input takes its columns. An integer input takes indices, and numbers without a scale. */
export type Encoding = 'oneHot' | 'index' | 'integer'

export interface Input {
  readonly name?: string
  readonly columns: readonly Profile[]
  readonly encoding: Encoding
  /** Whether the columns were chosen by their order instead of their names. */
  readonly isGuessed?: boolean
  readonly window?: InputFields['window']
}

/** Returns how many values of one row the model takes. */
export function countValues(columns: readonly Profile[], encoding: Encoding): number {
  return sumBy(columns, (column) => {
    const { categories, size } = describeColumn(column, encoding, false)
    return (encoding === 'oneHot' ? categories?.length : undefined) ?? size ?? 1
  })
}

/** @param isPartial whether rows that were not read may have missing values */
export function describeColumn(column: Profile, encoding: Encoding, isPartial: boolean): ColumnFields {
  const { name, values, missing, size } = column
  const mayLack = missing.size > 0 || isPartial || column.markers !== undefined
  if (!hasCategories(column)) {
    if (encoding === 'integer') return { name, size }
    return { name, size, scale: { type: 'Standard' }, ...(mayLack && { missing: { type: 'Mean' } }) }
  }
  // An index cannot be missing, and a single value is no list of categories.
  if (encoding !== 'oneHot' || values.size === 1)
    return { name, categories: [...values.keys(), ...missing.keys()] }
  return { name, categories: [...values.keys()], ...(mayLack && { missing: { type: 'NoCategory' } }) }
}

export function hasCategories({ kind, isNumeric }: Profile): boolean {
  return kind === 'category' || !isNumeric
}

export function explainColumn(column: Profile, rows: number): string | undefined {
  const missing = sum(column.missing.values())
  if (missing > 0) return `${missing} of ${rows} rows have no value.`
  return column.isNumeric && hasCategories(column) && !column.answer
    ? 'These numbers look like codes, not quantities.'
    : undefined
}

export function declareUnits(used: readonly Profile[]): DatasetFields {
  const columns = used.flatMap(({ name, unit }) => (unit === undefined ? [] : { name, unit }))
  return columns.length > 0 ? { columns } : {}
}

export const withFillValue = (column: ColumnFields): ColumnFields => ({
  ...column,
  missing: { type: column.categories ? 'NoCategory' : 'Mean' },
})
