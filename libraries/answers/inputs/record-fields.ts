// Finds a model's columns in JSON records. As in a file, a name may be a path, or differ in case and spaces.
import type { DatasetConfiguration as Settings } from '#data-readers/configuration.ts'
import { getAtPath, isContainer, listLeafFields } from '#data-readers/formats/common/nested-fields.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { matchColumns, renameColumns } from '#data-readers/table/match-columns.ts'
import { formatList } from '#util/text/shorten.ts'

const MAX_NAMES = 20
/** In a file, the other rows decide whether 1,250 is 1250. A record stands alone. */
const AMBIGUOUS = /^\W*[1-9]\d{0,2},\d{3}\W*$/

export class RecordFields {
  readonly #names: readonly string[]
  readonly #rename: Readonly<Record<string, string>> | undefined
  readonly #isNumeric: readonly boolean[]
  /** For the fields of the latest record that needed a search, the path of each name. */
  #searched = { fields: '', paths: new Map<string, readonly string[]>() }

  constructor(names: readonly string[], settings: Settings) {
    const { rename, featureCategories = {}, groupBy = [], columns = [] } = settings
    const replaced = columns.flatMap(({ name, values }) => (values ? name : []))
    const texts = new Set([...Object.keys(featureCategories), ...groupBy, ...replaced])
    this.#names = names
    this.#rename = rename
    this.#isNumeric = names.map((name) => !texts.has(name))
  }

  /** Returns the value for each name, or undefined if the record lacks it. A list holds the values in order. */
  read(record: unknown): unknown[] {
    if (Array.isArray(record)) return record
    if (!isContainer(record)) return []
    const names = this.#names
    const cells = new Array<unknown>(names.length)
    let paths: ReadonlyMap<string, readonly string[]> | undefined
    for (let at = 0; at < names.length; at++) {
      const name = names[at] as string
      const cell = record[name]
      // Every object inherits functions, such as constructor.
      if (cell !== undefined && typeof cell !== 'function') cells[at] = cell
      else {
        const path = (paths ??= this.#search(record)).get(name)
        cells[at] = path && getAtPath(record, path)
      }
    }
    return cells
  }

  /** Returns why the values that `read` has returned cannot be scored. */
  findProblem(values: readonly unknown[]): string | undefined {
    const names = this.#names
    // A model that fills in every column would otherwise answer a record that was meant for another model.
    if (values.length !== names.length || values.every((value) => value === undefined))
      return `send an object with the fields ${formatList(names.map(quote), MAX_NAMES)}, or a list of these ${names.length} values`
    const at = values.findIndex(
      (value, place) => typeof value === 'string' && AMBIGUOUS.test(value) && this.#isNumeric[place],
    )
    return at < 0
      ? undefined
      : `column ${quote(names[at] ?? '')} has ${quote(String(values[at]))}, whose comma may be a decimal mark or a thousands separator; send a number`
  }

  #search(record: Record<string, unknown>): ReadonlyMap<string, readonly string[]> {
    const others = Object.entries(record).flatMap(([name, value]) => [
      { name, path: [name] },
      ...(isContainer(value) ? listLeafFields(value, [name]) : []),
    ])
    const key = JSON.stringify(others.map(({ name }) => name))
    if (key === this.#searched.fields) return this.#searched.paths
    const own = new Set(this.#names)
    const unused = others.filter(({ name, path }) => path.length > 1 || !own.has(name))
    const absent = this.#names.filter((name) => !Object.hasOwn(record, name))
    const fields = renameColumns(
      unused.map(({ name }) => name),
      this.#rename,
    )
    const { positions, missing } = matchColumns(absent, fields)
    const found = [...new Set(absent).difference(new Set(missing))]
    const paths = new Map(found.map((name) => [name, unused[positions.get(name) ?? -1]?.path ?? []]))
    this.#searched = { fields: key, paths }
    return paths
  }
}
