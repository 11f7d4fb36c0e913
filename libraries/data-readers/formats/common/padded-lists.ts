// Presents lists of different lengths as a fixed number of columns, and adds the columns of their masks.
import { findArrays } from '../../table/arrays.ts'
import { quote } from '../../table/diagnosis.ts'
import { MismatchError } from '../../table/errors.ts'
import { listNamedColumns, matchColumns, renameColumns } from '../../table/match-columns.ts'
import type { Unit } from '../../table/problems.ts'
import type { ListPadding, TableSettings } from '../../table/settings.ts'
import { type Field, isContainer } from './nested-fields.ts'
import { checkColumnCount } from './typed-layout.ts'

/** A cell that the file does not hold. It needs no validation, and no missing-value marker applies to it. */
export class Filler {
  readonly value: number

  constructor(value: number) {
    this.value = value
  }
}

/** It is no single value, so its row is skipped. */
const UNFIT: readonly never[] = []
const MASKED = new Filler(0)
const UNMASKED = new Filler(1)

export interface PaddedField extends Field {
  /** Set if the cell is derived from the list at `path`. `place` is the line or row number. */
  readonly padded?: {
    readonly path: readonly string[]
    readonly read: (list: unknown, place: number) => unknown
  }
}

export class PaddedLists<Own extends Field> {
  /** The file's fields, in which each padded list has its declared size. */
  readonly fields: readonly (PaddedField & Partial<Own>)[]
  readonly paths: (readonly string[])[] = []
  #cutLists = 0
  /** For each list: how many values all its rows have, and whether one is empty. */
  readonly #seen = new Map<string, { values: number; hasEmpty: boolean }>()
  readonly #settings: TableSettings
  readonly #unit: Unit

  constructor(own: readonly Own[], settings: TableSettings, unit: Unit) {
    this.#unit = unit
    this.#settings = settings
    const named = new Set(settings.padding && listNamedColumns(settings))
    const lists = Object.entries(settings.padding ?? {}).filter(([name]) => named.has(name))
    const masks = new Set<string>()
    let fields: readonly PaddedField[] = own
    for (const [name, padding] of lists) {
      const path = findList(name, own, settings)
      if (!path) continue
      fields = this.#withList(fields, { name, path }, padding)
      const { mask, size } = padding
      if (mask === undefined || masks.has(mask)) continue
      masks.add(mask)
      // A stored mask wins, because its lists may already be padded.
      const stored = findList(mask, own, settings)
      fields = stored
        ? this.#withList(fields, { name: mask, path: stored }, { ...padding, value: 0 })
        : fields.concat(listElements([mask], size, path, readMask))
    }
    this.fields = fields as typeof this.fields
  }

  get report(): { readonly cutLists?: number } {
    return this.#cutLists > 0 ? { cutLists: this.#cutLists } : {}
  }

  /** Such lists are valid, but they usually spoil the training in a way that points to another cause. */
  get notes(): string[] {
    const { padding = {}, labelColumns } = this.#settings
    const labels = [...this.#seen].filter(([name]) => labelColumns.includes(name))
    const masked = [...this.#seen].filter(([name]) => padding[name]?.mask !== undefined)
    return masked.flatMap(([name, { values, hasEmpty }]) => [
      ...(hasEmpty
        ? [`column ${quote(name)} has an empty list, for which a model that divides by the mask returns NaN`]
        : []),
      ...labels
        .filter(([label, seen]) => seen.values !== values && padding[label]?.size === padding[name]?.size)
        .map(
          ([label]) =>
            `the lists of ${quote(name)} and ${quote(label)} differ in length, so their positions may not match`,
        ),
    ])
  }

  #withList(fields: readonly PaddedField[], list: Field, padding: ListPadding): PaddedField[] {
    const { name, path } = list
    checkColumnCount(fields.length)
    const filler = new Filler(padding.value ?? NaN)
    // A column that is both a feature and a label is read twice.
    let checked = 0
    const elements = listElements(path, padding.size, path, (index) => (cell, place) => {
      if (this.#settings.protectedUnit && !fitsPadding(cell, padding)) return UNFIT
      if (index === 0 && place !== checked) this.#check(cell, name, padding, (checked = place))
      if (!Array.isArray(cell)) return undefined
      return index < cell.length ? (cell[index] as unknown) : filler
    })
    this.paths.push(path)
    return fields.filter((field) => path.some((key, depth) => field.path[depth] !== key)).concat(elements)
  }

  #check(cell: unknown, name: string, { size, cut }: ListPadding, place: number): void {
    if (cell === null || cell === undefined) return
    const fail = (problem: string) =>
      new MismatchError(
        `${this.#unit} ${place}, column ${quote(name)} ${problem}`,
        this.#unit === 'line' ? [{ line: place }] : [],
      )
    if (!Array.isArray(cell) || isContainer(cell[0]))
      throw fail('is not a list of single values, which its padding in the EdgeModel requires')
    const { values = 0, hasEmpty = false } = this.#seen.get(name) ?? {}
    this.#seen.set(name, { values: values + cell.length, hasEmpty: hasEmpty || cell.length === 0 })
    if (cell.length <= size) return
    if (cut) this.#cutLists += 1
    else
      throw fail(
        `has ${cell.length} values, but its padding.size is ${size}; shorten the list, or create an EdgeModel with a larger size or with padding.tooLong: Cut`,
      )
  }
}

function fitsPadding(cell: unknown, { size, cut }: ListPadding): boolean {
  if (!Array.isArray(cell)) return cell === null || cell === undefined
  return !isContainer(cell[0]) && (cut === true || cell.length <= size)
}

type CreateReader = (index: number) => NonNullable<PaddedField['padded']>['read']

const readMask: CreateReader = (index) => (list) =>
  Array.isArray(list) && index < list.length ? UNMASKED : MASKED

function listElements(
  stem: readonly string[],
  size: number,
  source: readonly string[],
  createReader: CreateReader,
): PaddedField[] {
  return Array.from({ length: size }, (_, index) => {
    const path = [...stem, String(index)]
    return { name: path.join('.'), path, padded: { path: source, read: createReader(index) } }
  })
}

/** Returns the path of a list. An empty or null list is a single field, and any other has one field per element. */
function findList(
  name: string,
  fields: readonly Field[],
  { rename }: TableSettings,
): Field['path'] | undefined {
  const columns = renameColumns(
    fields.map((field) => field.name),
    rename,
  )
  const single = fields[matchColumns([name], columns).positions.get(name) ?? -1]
  if (single) return single.path
  const array = findArrays([name], columns, rename).arrays.get(name)
  const indices = array?.names[0]?.slice(name.length + 1).split('.') ?? []
  return fields[array?.positions[0] ?? -1]?.path.slice(0, -indices.length)
}
