// The first lines of a file decide which field is which column. Under a Rows guarantee, each of these lines must lead to
// the same decision, or one line could change the values of all others.
import { UnreadableError } from '../../table/errors.ts'
import { renameColumns, toLooseName } from '../../table/match-columns.ts'
import type { TableSettings } from '../../table/settings.ts'
import type { TypedRows } from '../common/typed-rows.ts'
import { JsonFields } from './json-fields.ts'

/** Throws if a line disagrees with the columns that were inferred from all of them. */
export function checkFields(
  lines: readonly { readonly object: object; readonly number: number }[],
  { columns, rows }: { readonly columns: JsonFields; readonly rows: TypedRows },
  { rename, featureColumns }: TableSettings,
): void {
  const chosen = describeFields(columns, rename)
  const unnamed = featureColumns ? [] : rows.inputColumns
  const features = new Map(unnamed.map((column) => [chosen[column]?.path, column]))
  for (const { object, number: line } of lines) {
    const own = describeFields(new JsonFields([object]), rename)
    const paths = new Set(own.map(({ path }) => path))
    const lacking = chosen.filter(({ path }, column) => rows.columns.has(column) && !paths.has(path))
    const names = new Set(lacking.map(({ name }) => name))
    if (own.some(({ name }) => names.has(name)))
      throw disagreementError(line, 'spells a field differently', 'use one spelling in each file')
    const order = own.flatMap(({ path }) => features.get(path) ?? [])
    if (order.some((column, place) => column < (order[place - 1] ?? -1)))
      throw disagreementError(
        line,
        'orders its fields differently',
        "name the columns in the EdgeModel's inputs",
      )
  }
}

function describeFields({ fields, names }: JsonFields, rename: TableSettings['rename']) {
  const renamed = renameColumns(names, rename)
  return fields.map(({ path }, column) => ({
    path: JSON.stringify(path),
    name: toLooseName(renamed[column] ?? ''),
  }))
}

function disagreementError(line: number, problem: string, remedy: string): UnreadableError {
  return new UnreadableError(
    `line ${line} ${problem} from other lines, which a Rows guarantee does not cover; ${remedy}`,
  )
}
