// Finds the columns that the manifests name, tolerating differences in case, spacing and Unicode form.
import { keyNamesOf } from '../windows/row-keys.ts'
import type { ModelColumns } from './columns.ts'
import type { TableSettings } from './settings.ts'
import { quote } from './wording.ts'

/** Maximum number of names listed in a message. */
const MOST_NAMES = 10
const SEARCHES_WITHOUT_INDEX = 8

export interface Places {
  readonly places: ReadonlyMap<string, number>
  /** Names that match no column. */
  readonly missing: readonly string[]
  /** One for each name that matched only approximately. */
  readonly notes: readonly string[]
}

/** Returns all column names that the manifests refer to. */
export function namesOf(model: ModelColumns): string[] {
  return [...new Set([...model.labelColumns, ...(model.featureColumns ?? []), ...keyNamesOf(model)])]
}

export function placesOf(names: readonly string[], columns: readonly string[]): Places {
  const index = new ColumnIndex(columns)
  const places = new Map<string, number>()
  const taken = new Set<number>()
  const missing: string[] = []
  const notes: string[] = []
  for (const name of names) {
    const place = index.find(name)
    places.set(name, place)
    // Two names must not match the same column.
    if (place < 0 || taken.has(place)) missing.push(name)
    else if (!isSameName(columns[place] ?? '', name)) notes.push(describeInexactMatch(name, place))
    taken.add(place)
  }
  return { places, missing, notes }
}

/** Applies the data set's `rename`. Entries that match no column are ignored. */
export function renamed(columns: readonly string[], rename: TableSettings['rename'] = {}): readonly string[] {
  const index = new ColumnIndex(columns)
  const names = [...columns]
  for (const [from, to] of Object.entries(rename)) {
    const place = index.find(from)
    if (place >= 0) names[place] = to
  }
  return names
}

/** Returns the start of an error message, such as `label column "y" is`. */
export function absent(missing: readonly string[], { labelColumns }: ModelColumns): string {
  const names = missing.slice(0, MOST_NAMES).map(quote).join(', ')
  const more = missing.length > MOST_NAMES ? ` and ${missing.length - MOST_NAMES} more` : ''
  const kind = new Set(missing).isSubsetOf(new Set(labelColumns)) ? 'label column' : 'column'
  return missing.length === 1 ? `${kind} ${names} is` : `${kind}s ${names}${more} are`
}

function isSameName(one: string, other: string): boolean {
  return one === other || plain(one) === plain(other)
}

function describeInexactMatch(name: string, place: number): string {
  return `column ${place + 1} is read as ${quote(name)}, although its name differs in case, spaces, - or _`
}

type Spelling = (name: string) => string

/** Finds each name in constant time: an image has 150,000 columns. */
class ColumnIndex {
  readonly #columns: readonly string[]
  /** Built lazily. */
  readonly #bySpelling = new Map<Spelling, ReadonlyMap<string, number>>()
  #searches = 0

  constructor(columns: readonly string[]) {
    this.#columns = columns
  }

  /** Returns the first exact match, else the only approximate match, else -1. */
  find(name: string): number {
    // Usually only a label is looked up, and a linear search is cheaper than indexing all names.
    const searched = this.#searches++ < SEARCHES_WITHOUT_INDEX ? this.#columns.indexOf(name) : -1
    if (searched >= 0) return searched
    for (const spell of [exact, plain, withoutCapitals, withoutSpaces]) {
      const place = this.#placesBy(spell).get(spell(name)) ?? -1
      if (place >= 0) return place
    }
    return -1
  }

  #placesBy(spell: Spelling): ReadonlyMap<string, number> {
    const known = this.#bySpelling.get(spell)
    if (known) return known
    const places = new Map<string, number>()
    for (const [place, column] of this.#columns.entries()) {
      const name = spell(column)
      if (!places.has(name)) places.set(name, place)
      else if (spell !== exact) places.set(name, -1)
    }
    this.#bySpelling.set(spell, places)
    return places
  }
}

function exact(name: string): string {
  return name
}

/** Collapses whitespace, since a name may span lines, and composes accents, which macOS decomposes. */
function plain(name: string): string {
  return name.trim().replaceAll(/\s+/g, ' ').normalize('NFC')
}

function withoutCapitals(name: string): string {
  return plain(name).toLowerCase()
}

/** Makes power_kw match Power kW. */
export function withoutSpaces(name: string): string {
  return withoutCapitals(name).replaceAll(/[\s_-]/g, '')
}
