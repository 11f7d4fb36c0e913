// Reads each row's timestamp and group number. Keeps both out of the matrix, as float32 is too imprecise.
import type { ProtectedUnit } from '#federation/privacy/unit-conflicts.ts'

import { KeyColumn } from './key-column.ts'
import { RowFilter, type Where } from './row-filter.ts'
import { DeclaredMissing } from './missing.ts'
import { TimeColumns, type TimeKeys } from './time-columns.ts'
import type { TimeSettings } from '../time/parse-time.ts'

export type { KeyColumn, ProtectedUnit }

/** Unlike the markers of missing values, these leave ids such as #12 alone. */
const NO_ID = /^(?:#?n\/?a|nan|null|none|nil|missing|no data|unknown|[-?.]*)$/i

export const isNoId = (text: string): boolean => NO_ID.test(text)

export interface RowKeySettings {
  readonly time?: TimeSettings | undefined
  /** Columns that identify a row's group, such as a device id. */
  readonly groupBy?: readonly string[] | undefined
  /** Columns that identify a row's person. See windows/people.ts. */
  readonly person?: readonly string[] | undefined
  readonly where?: Where | undefined
  /**
   * Set under a Rows guarantee. Whether and how a line is used then depends only on the header and on the lines of its
   * own unit, unless the table has a note from `UNCOVERED`. No cell makes the read fail, and there may be no unit at all.
   */
  readonly protectedUnit?: ProtectedUnit | undefined
  /** The data set's markers of missing values. */
  readonly missing?: readonly (string | number)[] | undefined
  /** Shared by all files of a data set, so that a group has the same number in each. */
  readonly groupNumbers?: GroupNumbers | undefined
  /** Additional key columns to fill. The caller collects their values after the file is read. */
  readonly extraKeys?: readonly KeyColumn[] | undefined
  /** The file's key=value partition values, which apply to every row. Keyed by manifest name. */
  readonly partitionValues?: ReadonlyMap<string, string> | undefined
}

export interface RowKeys extends Partial<TimeKeys> {
  readonly groups?: Uint32Array
}

/** Whether not even the rows of one group may be compared with each other. */
export function keepsRowsApart({ protectedUnit }: RowKeySettings): boolean {
  return protectedUnit !== undefined && !protectedUnit.groupBy
}

export function listKeyColumns({
  time,
  groupBy = [],
  where = {},
  extraKeys = [],
  partitionValues,
}: RowKeySettings): string[] {
  const others = [...Object.keys(where), ...extraKeys.map(({ name }) => name)]
  const names = [time?.column, time?.timeOfDayColumn, ...groupBy, ...others]
  return names.filter((name) => name !== undefined).filter((name) => !partitionValues?.has(name))
}

/** Assigns consecutive numbers to the distinct values of each column. */
export class GroupNumbers {
  readonly #columns = new Map<string, Map<string, number>>()

  getOrAssign(column: string, text: string): number {
    const known = this.#columns.getOrInsertComputed(column, () => new Map<string, number>())
    return known.getOrInsert(text, known.size)
  }

  /** Returns the groupBy cells of each group, indexed by group number. */
  listGroupCells([first = '', ...others]: readonly string[]): string[][] {
    const getValues = (column: string): string[] => [...(this.#columns.get(column)?.keys() ?? [])]
    let groups = getValues(first).map((text) => [text])
    for (const column of others) {
      const before = groups
      const texts = getValues(column)
      groups = getValues(`\0${column}`).map((pair) => {
        const [group = 0, text = 0] = pair.split(' ').map(Number)
        return [...(before[group] ?? []), texts[text] ?? '']
      })
    }
    return groups
  }
}

export class RowKeyReader {
  readonly #filters: readonly KeyColumn[]
  readonly #time: TimeColumns | undefined
  readonly #groups: readonly KeyColumn[]
  readonly #extra: readonly KeyColumn[]
  readonly #numbers: GroupNumbers
  readonly #isProtected: boolean
  readonly #partitionValues: RowKeySettings['partitionValues']

  constructor({
    time,
    groupBy = [],
    where = {},
    groupNumbers = new GroupNumbers(),
    extraKeys = [],
    partitionValues,
    protectedUnit,
    missing,
  }: RowKeySettings) {
    this.#isProtected = protectedUnit !== undefined
    this.#partitionValues = partitionValues
    this.#extra = extraKeys
    this.#filters = Object.entries(where).map(([name, values]) => new RowFilter(name, values))
    this.#numbers = groupNumbers
    this.#time = time && new TimeColumns(time)
    this.#groups = groupBy.map((name) => createGroupColumn(name, groupNumbers, { protectedUnit, missing }))
  }

  /** The key columns that come from the file, not from partitions. */
  get columns(): readonly KeyColumn[] {
    return this.#all.filter(({ name }) => !this.#partitionValues?.has(name))
  }

  get #all(): readonly KeyColumn[] {
    return [...this.#filters, ...(this.#time?.columns ?? []), ...this.#groups, ...this.#extra]
  }

  keys(rows: number): RowKeys {
    for (const column of this.#all) {
      const cell = this.#partitionValues?.get(column.name)
      if (cell !== undefined) column.values(rows).fill(column.read(cell) ?? 0)
    }
    return {
      ...this.#time?.keys(rows, this.#isProtected),
      ...(this.#groups.length > 0 && { groups: combineGroups(this.#groups, rows, this.#numbers) }),
    }
  }
}

/** A row with an id such as NULL may belong to any group, so it cannot be protected with its own. */
export function createGroupTest({
  protectedUnit,
  missing,
}: Pick<RowKeySettings, 'protectedUnit' | 'missing'>): (text: string) => boolean {
  const declared = new DeclaredMissing(missing)
  return protectedUnit?.groupBy ? (text) => !isNoId(text) && !declared.has(text) : (text) => text !== ''
}

function createGroupColumn(name: string, numbers: GroupNumbers, settings: RowKeySettings): KeyColumn {
  const hasGroup = createGroupTest(settings)
  const parse = (text: string): number | undefined =>
    hasGroup(text) ? numbers.getOrAssign(name, text) : undefined
  return new KeyColumn(name, parse, () => ({
    what: `${settings.protectedUnit?.groupBy ? 'has no id' : 'is empty'}, so the row has no group`,
    remedies: [],
  }))
}

/** Assigns one group number to each distinct combination of the columns' values. */
function combineGroups(columns: readonly KeyColumn[], rows: number, numbers: GroupNumbers): Uint32Array {
  const [first, ...others] = columns
  let groups = Uint32Array.from(first?.values(rows) ?? [])
  for (const column of others) {
    const values = column.values(rows)
    groups = groups.map((group, row) => numbers.getOrAssign(`\0${column.name}`, `${group} ${values[row]}`))
  }
  return groups
}
