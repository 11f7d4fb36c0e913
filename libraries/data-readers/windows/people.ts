// A site's owner can name the columns that identify a person. They are added to `groupBy`, so no sample mixes people.
import { sumBy } from '#util/sum.ts'
import { KeyColumn } from '../table/key-column.ts'
import { isNoId, type RowKeySettings } from '../table/row-keys.ts'
import type { DataSource, RawTable, SourceSettings } from './data-source.ts'
import { hashGroupIds } from './group-spelling.ts'

type Settings = Pick<RowKeySettings, 'groupBy' | 'person'>

export interface GroupIds {
  /** Maps each group number to the group's id. If set, the samples get a `groups` field. */
  readonly groupIds?: Float64Array | undefined
  /** Maps each group number to its person's id. If set, the samples get a `people` field. */
  readonly personIds?: Float64Array | undefined
}

/** Appends the `person` columns to `groupBy`: [ward] becomes [ward, patient]. Callers rely on this order. */
export function withPersonGroups<Given extends Settings>(settings: Given): Given {
  const { groupBy = [], person } = settings
  return person ? { ...settings, groupBy: [...new Set([...groupBy, ...person])] } : settings
}

/** Returns the person's id for each group number. All rows with a missing id, such as NULL, count as one person. */
export function identifyPeople({ settings }: RawTable): Float64Array | undefined {
  const { groupBy = [], person, groupNumbers } = settings
  if (!person) return undefined
  const toPerson = (cells: readonly string[]): string[] => {
    const own = person.map((name) => cells[groupBy.indexOf(name)] ?? '')
    return own.some(isNoId) ? [] : own
  }
  return hashGroupIds(groupNumbers.listGroupCells(groupBy).map(toPerson))
}

/** Returns the groups that decide the samples' order. Without windows, naming a `person` must not change that order. */
export function getOrderingGroups(
  groups: Uint32Array | undefined,
  {
    personIds,
    groupIds,
    window,
    ahead,
  }: GroupIds & { window?: object | undefined; ahead?: number | undefined },
): Uint32Array | undefined {
  if (!personIds || (window ?? ahead)) return groups
  if (!groupIds) return undefined
  const firsts = new Map(Array.from(groupIds, (id, group) => [id, group] as const).reverse())
  return groups?.map((group) => firsts.get(groupIds[group] as number) as number)
}

/** @param numbers the group number of each sample */
export function identifyRows(
  numbers: Uint32Array | undefined,
  { groupIds, personIds }: GroupIds,
): { groups?: Float64Array; people?: Float64Array } {
  if (!numbers) return {}
  const lookUp = (ids: Float64Array): Float64Array =>
    new Float64Array(numbers).map((group) => ids[group] as number)
  return { ...(groupIds && { groups: lookUp(groupIds) }), ...(personIds && { people: lookUp(personIds) }) }
}

/**
 * Counts the people who have a row that `where` keeps, and the people who have a row that it drops. The main read does
 * not parse the ids of dropped rows, so this reads the source again.
 */
export async function countFilteredPeople(
  source: DataSource,
  settings: SourceSettings,
): Promise<{ kept: number; filtered: number }> {
  const { person = [], csv, sqlite, sheet, rename, onlyFiles, lastRow, grows } = settings
  const layout = {
    csv,
    sqlite,
    sheet,
    rename,
    onlyFiles,
    lastRow,
    grows,
    featureColumns: [],
    labelColumns: [],
  }
  // Two workarounds: setting `protectedUnit` makes the reader tolerate invalid cells, and `extraKeys` gives it a value
  // to read. Without a value, it would skip every JSON object.
  const extraKeys = person.map(
    (name) =>
      new KeyColumn(
        name,
        () => 0,
        () => ({ what: '', remedies: [] }),
      ),
  )
  const ids = { groupBy: person, person, extraKeys, protectedUnit: {} }
  const listRows = async (where?: SourceSettings['where']) => {
    const raw = await source.read({ ...layout, ...ids, where })
    const people = identifyPeople(raw)
    return Map.groupBy(raw.table.groups ?? [], (group) => people?.[group])
  }
  const kept = await listRows(settings.where)
  const filtered = sumBy(await listRows(), ([id, rows]) => Number(rows.length > (kept.get(id)?.length ?? 0)))
  return { kept: kept.size, filtered }
}
