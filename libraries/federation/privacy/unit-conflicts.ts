// The settings that a Rows guarantee rules out, because one unit could change another's samples.
// The operator checks the manifests with this, and a node checks its configuration again. Pure.
import { maySkipRows } from './uncovered.ts'
import { areSameColumns } from './unit.ts'

/** What a Rows guarantee protects: a group, or without `groupBy` a row. */
export interface ProtectedUnit {
  readonly groupBy?: readonly string[] | undefined
}

export interface UnitSettings {
  readonly stepSeconds?: number | undefined
  readonly columns?:
    | readonly {
        readonly aggregate?: string | undefined
        readonly carryForwardSeconds?: number | undefined
      }[]
    | undefined
  readonly groupBy?: readonly string[] | undefined
  readonly csv?: (Parameters<typeof maySkipRows>[0] & { readonly delimiter?: string | undefined }) | undefined
  readonly longForm?: object | undefined
  readonly window?: { readonly rows: number; readonly everySeconds?: number | undefined } | undefined
  readonly ahead?: number | undefined
  readonly labelsFrom?: object | undefined
  readonly frames?: boolean | undefined
}

export const PROTECT_GROUPS =
  "set the data set's groupBy and privacy.guarantee.rows.groupBy to the same columns"

const format = (columns: readonly string[] = []): string => JSON.stringify(columns)

/** Returns a text that continues "the data set". */
export function findUnitConflict(unit: ProtectedUnit, settings: UnitSettings): string | undefined {
  const { groupBy, csv, labelsFrom, frames } = settings
  if (unit.groupBy && !areSameColumns(unit.groupBy, groupBy))
    return `has ${groupBy ? `groupBy ${format(groupBy)}` : 'no groupBy'}, but privacy.guarantee.rows.groupBy is ${format(unit.groupBy)}: name the same columns in both`
  if (labelsFrom ?? frames)
    return 'has delayed labels or frames, which guarantee type Rows does not cover: store each label with its sample, or use type Nodes'
  if (maySkipRows(csv))
    return 'has csv.skipLines below the first row, where one more row changes which line is skipped: delete those lines, or mark them with csv.comment'
  if (csv?.header && !csv.delimiter)
    return 'has csv.header, so its first row would decide the delimiter of all others: set csv.delimiter'
  if (!unit.groupBy && linksRows(settings))
    return `is read with windows, forecasts, longForm, stepSeconds, aggregate or carryForwardSeconds, which link its rows, but the guarantee protects one row: ${PROTECT_GROUPS}, or store one sample per row`
  return undefined
}

function linksRows({ window, ahead, longForm, stepSeconds, columns = [] }: UnitSettings): boolean {
  const rules = columns.flatMap(({ aggregate, carryForwardSeconds }) => [aggregate, carryForwardSeconds])
  const links = [window?.everySeconds, ahead, longForm, stepSeconds, ...rules]
  return (window?.rows ?? 1) > 1 || links.some((setting) => setting !== undefined)
}
