// Finds the columns that the manifests name, tolerating differences in case, spacing and Unicode form.
import { formatList } from '#util/text/shorten.ts'
import type { Note } from './notes.ts'
import { listKeyColumns } from './row-keys.ts'
import type { ModelColumns, TableSettings } from './settings.ts'
import { quote } from './diagnosis.ts'

const MAX_NAMES = 10
const SEARCHES_WITHOUT_INDEX = 8

export interface ColumnMatches {
  readonly positions: ReadonlyMap<string, number>
  /** Names that match no column. */
  readonly missing: readonly string[]
  /** One note for each name that matched only approximately. */
  readonly notes: readonly Note[]
}

export function listNamedColumns(model: ModelColumns): string[] {
  return [...new Set([...model.labelColumns, ...(model.featureColumns ?? []), ...listKeyColumns(model)])]
}

export function matchColumns(names: readonly string[], columns: readonly string[]): ColumnMatches {
  const index = new ColumnIndex(columns)
  const positions = new Map<string, number>()
  const taken = new Set<number>()
  const missing: string[] = []
  const notes: Note[] = []
  for (const name of names) {
    const position = index.find(name)
    positions.set(name, position)
    // Two names must not match the same column.
    if (position < 0 || taken.has(position)) missing.push(name)
    else if (!isSameName(columns[position] ?? '', name))
      notes.push({ text: describeInexactMatch(name, position), inexactName: name })
    taken.add(position)
  }
  return { positions, missing, notes }
}

/** Applies the data set's `rename`. Entries that match no column are ignored. */
export function renameColumns(
  columns: readonly string[],
  rename: TableSettings['rename'] = {},
): readonly string[] {
  const index = new ColumnIndex(columns)
  const names = [...columns]
  for (const [from, to] of Object.entries(rename)) {
    const position = index.find(from)
    if (position >= 0) names[position] = to
  }
  return names
}

/** Returns the start of an error message, such as `label column "y" is`. */
export function describeMissing(
  missing: readonly string[],
  { labelColumns, weightColumn }: ModelColumns,
): string {
  const names = formatList(missing.map(quote), MAX_NAMES)
  if (missing.length === 1 && missing[0] === weightColumn) return `weightColumn ${names} is`
  const kind = new Set(missing).isSubsetOf(new Set(labelColumns)) ? 'label column' : 'column'
  return missing.length === 1 ? `${kind} ${names} is` : `${kind}s ${names} are`
}

function isSameName(one: string, other: string): boolean {
  return one === other || normalizeName(one) === normalizeName(other)
}

function describeInexactMatch(name: string, position: number): string {
  return `column ${position + 1} is read as ${quote(name)}, although its name differs in case, spaces, - or _`
}

type Normalizer = (name: string) => string

/** Finds each name in constant time: an image has 150,000 columns. */
class ColumnIndex {
  readonly #columns: readonly string[]
  readonly #byNormalizer = new Map<Normalizer, ReadonlyMap<string, number>>()
  /** Like #byNormalizer, without the columns that end in a digit, such as the elements of arrays. */
  readonly #withoutNumbered = new Map<Normalizer, ReadonlyMap<string, number>>()
  #searches = 0

  constructor(columns: readonly string[]) {
    this.#columns = columns
  }

  /** Returns the first exact match. Falls back to an approximate match if there is exactly one, otherwise -1. */
  find(name: string): number {
    // Usually only a label is looked up, and a linear search is cheaper than indexing all names.
    const searched = this.#searches++ < SEARCHES_WITHOUT_INDEX ? this.#columns.indexOf(name) : -1
    if (searched >= 0) return searched
    const isNumbered = endsInDigit(toLooseName(name))
    for (const normalize of [exact, normalizeName, toLowerName, toLooseName]) {
      const position = this.#getIndex(normalize, isNumbered).get(normalize(name)) ?? -1
      if (position >= 0) return position
    }
    return -1
  }

  #getIndex(normalize: Normalizer, isNumbered: boolean): ReadonlyMap<string, number> {
    const indexes = isNumbered ? this.#byNormalizer : this.#withoutNumbered
    const known = indexes.get(normalize)
    if (known) return known
    const positions = new Map<string, number>()
    for (const [position, column] of this.#columns.entries()) {
      if (!isNumbered && endsInDigit(column)) continue
      const name = normalize(column)
      if (!positions.has(name)) positions.set(name, position)
      else if (normalize !== exact) positions.set(name, -1)
    }
    indexes.set(normalize, positions)
    return positions
  }
}

function endsInDigit(name: string): boolean {
  const last = name.at(-1) ?? ''
  return last >= '0' && last <= '9'
}

function exact(name: string): string {
  return name
}

/** Collapses whitespace, because a name may span lines. Composes accents, because macOS decomposes them. */
function normalizeName(name: string): string {
  return name.trim().replaceAll(/\s+/g, ' ').normalize('NFC')
}

function toLowerName(name: string): string {
  return normalizeName(name).toLowerCase()
}

/** Makes power_kw match Power kW. */
export function toLooseName(name: string): string {
  return toLowerName(name).replaceAll(/[\s_-]/g, '')
}
