// Lets an array's name stand for all its elements. Readers name the elements by index, such as mask.0.1. The cost is
// linear in the number of columns.
import { matchColumns, renameColumns } from './match-columns.ts'
import type { Note } from './notes.ts'
import type { TableSettings } from './settings.ts'

/** The element names of each array that a manifest names as a whole, in row-major order. */
export type Arrays = ReadonlyMap<string, readonly string[]>

export interface FoundArray {
  readonly names: readonly string[]
  /** The file column of each element. */
  readonly positions: readonly number[]
}

interface FoundArrays {
  readonly arrays: ReadonlyMap<string, FoundArray>
  readonly notes: readonly Note[]
}

const INDEX = /^\d+$/

/** Looks up names that match no single column. A name may also select part of an array, such as x.0 of x.0.1. */
export function findArrays(
  names: readonly string[],
  columns: readonly string[],
  rename?: TableSettings['rename'],
): FoundArrays {
  if (names.length === 0) return { arrays: new Map(), notes: [] }
  const byStem = groupByStem(columns)
  const stems = [...byStem.keys()]
  const renamed = renameColumns(stems, rename)
  const { positions, missing } = matchColumns(names, renamed)
  const absent = new Set(missing)
  const arrays = new Map<string, FoundArray>()
  const notes: Note[] = []
  for (const [name, place] of positions) {
    if (absent.has(name)) continue
    const stem = stems[place] ?? ''
    const elements = byStem.get(stem) ?? []
    const toName = (column: number): string => name + (columns[column] ?? '').slice(stem.length)
    arrays.set(name, { names: elements.map(toName), positions: elements })
    if (renamed[place] !== name)
      notes.push({
        text: `an array is read as ${JSON.stringify(name)}, although its name differs in case, spaces, - or _`,
        inexactName: name,
      })
  }
  return { arrays, notes }
}

/** Lists the column x.0.1 under both x.0 and x. */
function groupByStem(columns: readonly string[]): Map<string, number[]> {
  const byStem = new Map<string, number[]>()
  const getGroups = (stem: string | undefined): number[][] => {
    const groups: number[][] = []
    for (let at = stem; at !== undefined; at = dropIndex(at)) {
      groups.push(byStem.getOrInsert(at, []))
    }
    return groups
  }
  // Neighboring elements share their groups.
  let last: { readonly stem?: string | undefined; readonly groups: number[][] } = { groups: [] }
  for (const [column, name] of columns.entries()) {
    const stem = dropIndex(name)
    if (stem !== last.stem) last = { stem, groups: getGroups(stem) }
    for (const group of last.groups) group.push(column)
  }
  return byStem
}

function dropIndex(name: string): string | undefined {
  const dot = name.lastIndexOf('.')
  return dot > 0 && INDEX.test(name.slice(dot + 1)) ? name.slice(0, dot) : undefined
}

/** Returns the file columns of the names that the file has, as single columns or as arrays. */
export function locateNames(
  names: readonly string[],
  columns: readonly string[],
  rename?: TableSettings['rename'],
): { readonly positions: number[]; readonly missing: string[] } {
  const { positions, missing } = matchColumns(names, columns)
  const { arrays } = findArrays(missing, columns, rename)
  return {
    positions: [...positions].flatMap(
      ([name, place]) => arrays.get(name)?.positions ?? (place < 0 ? [] : place),
    ),
    missing: missing.filter((name) => !arrays.has(name)),
  }
}

/** Replaces each array's name with the names of its elements. */
export function expandArrays(names: readonly string[], arrays: Arrays | undefined): readonly string[] {
  return arrays ? ([] as string[]).concat(...names.map((name) => arrays.get(name) ?? name)) : names
}

/** Returns the array's shape if the names are exactly the elements of one array, in row-major order. */
export function inferArrayShape(names: readonly string[]): number[] | undefined {
  const parts = (names.at(-1) ?? '').split('.')
  const stem = parts.slice(0, parts.findLastIndex((part) => !INDEX.test(part)) + 1)
  const shape = parts.slice(stem.length).map((index) => Number(index) + 1)
  if (shape.length === 0 || shape.reduce((product, size) => product * size) !== names.length) return undefined
  let expected = [stem.map((part) => `${part}.`).join('')]
  for (const [axis, length] of shape.entries()) {
    const suffixes = Array.from({ length }, (_, index) =>
      axis < shape.length - 1 ? `${index}.` : `${index}`,
    )
    expected = expected.flatMap((start) => suffixes.map((suffix) => start + suffix))
  }
  return expected.every((name, place) => name === names[place]) ? shape : undefined
}

/** Replaces the name of each element with that of its array. */
export function toArrayNames(names: readonly string[], arrays: Arrays | undefined): string[] {
  const owners = new Map(
    [...(arrays ?? [])].flatMap(([array, elements]) => elements.map((name) => [name, array] as const)),
  )
  return names.map((name) => owners.get(name) ?? name)
}
