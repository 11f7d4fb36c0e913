// Finds the rules of a column in the data set's `columns`.
import { memoize } from '#util/memoize.ts'
import type { ReadingRules } from '../readings/rules.ts'
import { normalizeCell } from './classes.ts'
import type { ColumnRules, Preparation } from './settings.ts'

/** Readers store this for a bad reading in a column with rules. NaN is an empty cell, which does not end a held value. */
export const BAD_READING = -Infinity
export const ALL_COLUMNS = '*'

/** Whether a row's values may come from other rows. */
export function combinesRows({ columns = [], stepSeconds, collected }: Preparation): boolean {
  const combines = (rules: ReadingRules): boolean =>
    (rules.aggregate ?? rules.carryForwardSeconds) !== undefined
  return !collected && (stepSeconds !== undefined || columns.some(combines))
}

/** If rows are combined, all columns have rules, because any of them may lack a value in some rows. */
export function createRuleFinder(settings: Preparation): (name: string) => ColumnRules | undefined {
  const listed = new Map(settings.columns?.map((rules) => [rules.name, rules]))
  const defaults = listed.get(ALL_COLUMNS) ?? (combinesRows(settings) ? {} : undefined)
  if (listed.size === 0 && !defaults) return () => undefined
  return (name) => {
    const own = listed.get(name)
    return (own ?? defaults) && { name: ALL_COLUMNS, ...defaults, ...own }
  }
}

export function removeUnit(cell: string, unit: string | undefined): string {
  const text = cell.trimEnd()
  return unit !== undefined && text.endsWith(unit) ? text.slice(0, -unit.length) : cell
}

const indexReplacements = memoize(
  (values: NonNullable<ColumnRules['values']>) =>
    new Map(values.map(({ text, value }) => [normalizeCell(text), String(value)])),
)

/** Returns undefined unless the rules' `values` list the cell. */
export function findReplacement(cell: string, { values }: Pick<ColumnRules, 'values'>): string | undefined {
  if (!values) return undefined
  // Exact texts come first, because classes may differ only in case.
  return (
    values.find(({ text }) => text === cell)?.value.toString() ??
    indexReplacements(values).get(normalizeCell(cell))
  )
}
