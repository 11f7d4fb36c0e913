// The first lines of a file decide which field is which column. Under a Rows guarantee, each of these lines must lead to
// the same decision, or one line could change the values of all others.
import { type Gap, type Note, noteGap } from '#data-readers/table/notes.ts'

import { locateNames } from '../../table/arrays.ts'
import { listNamedColumns, renameColumns, toLooseName } from '../../table/match-columns.ts'
import type { TableSettings } from '../../table/settings.ts'
import type { TypedRows } from '../common/typed-rows.ts'
import { JsonFields } from './json-fields.ts'

type Fields = Pick<JsonFields, 'fields'>

/** Warns if a line disagrees with the inferred columns. Matching each line by itself would read `t` for a missing `T`. */
export function checkFields(
  lines: readonly { readonly object: object }[],
  { columns, rows }: { readonly columns: Fields; readonly rows: TypedRows },
  { rename, featureColumns }: TableSettings,
): Note[] {
  const chosen = describeFields(columns, rename)
  const unnamed = featureColumns ? [] : rows.inputColumns
  const features = new Map(unnamed.map((column) => [chosen[column]?.path, column]))
  const gaps = new Set<Gap>()
  for (const { object } of lines) {
    const own = describeFields(new JsonFields([object]), rename)
    const paths = new Set(own.map(({ path }) => path))
    const lacking = chosen.filter(({ path }, column) => rows.columns.has(column) && !paths.has(path))
    const names = new Set(lacking.map(({ name }) => name))
    if (own.some(({ name }) => names.has(name))) gaps.add('fieldSpelling')
    const order = own.flatMap(({ path }) => features.get(path) ?? [])
    if (order.some((column, place) => column < (order[place - 1] ?? -1))) gaps.add('fieldOrder')
  }
  return [...gaps].map(noteGap)
}

/** Under a protected unit, a named field exists even if no line has it, because one line could be the only one that does. */
export function withAbsentFields({ fields }: Fields, settings: TableSettings): Fields['fields'] {
  const { protectedUnit, featureColumns, extraKeys, rename = {} } = settings
  // A read with extra keys may be probing for a column.
  if (!protectedUnit || !featureColumns || extraKeys) return fields
  const names = renameColumns(
    fields.map(({ name }) => name),
    rename,
  )
  const sources = new Map(Object.entries(rename).map(([from, to]) => [to, from]))
  const masks = new Set(Object.values(settings.padding ?? {}).map(({ mask }) => mask))
  const absent = locateNames(listNamedColumns(settings), names, rename).missing.filter(
    (name) => !masks.has(name),
  )
  return [
    ...fields,
    ...absent.map((name) => sources.get(name) ?? name).map((name) => ({ name, path: name.split('.') })),
  ]
}

function describeFields({ fields }: Fields, rename: TableSettings['rename']) {
  const names = fields.map(({ name }) => name)
  const renamed = renameColumns(names, rename)
  return fields.map(({ path }, column) => ({
    path: JSON.stringify(path),
    name: toLooseName(renamed[column] ?? ''),
  }))
}
