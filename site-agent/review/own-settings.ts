// Adds the owner's names, conversions and format to the center's settings. The center reads a renamed or converted
// column only as the owner presents it, and cannot give the name of the protected group to another column. Pure.
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { createRuleFinder } from '#data-readers/table/column-rules.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { DeclaredMissing } from '#data-readers/table/missing.ts'
import { areSameColumns } from '#federation/privacy/unit.ts'
import { type Terms, digestValue } from '#federation/sites/documents.ts'
import type { DatasetPolicy } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import { findUnnamedColumns, LABEL_TABLES, listColumnUses } from './columns.ts'

type Settings = DatasetConfiguration

const quote = (name: string): string => JSON.stringify(name)

/** Leaves out the entries that the center only repeats. */
export function omitOwnSettings({ rename, csv }: DatasetPolicy, settings: Settings): Settings {
  const omit = <Given extends object>(given: Given | undefined, own: object = {}) =>
    Object.fromEntries(
      Object.entries(given ?? {}).filter(
        ([key, value]) => digestValue(value) !== digestValue(Reflect.get(own, key)),
      ),
    ) as Given
  return { ...settings, rename: omit(settings.rename, rename), csv: omit(settings.csv, csv) }
}

/** Returns only what the policy changes, so that the data of a policy without such settings keeps its digest. */
export function addOwnSettings(
  { rename, csv, missing, convert = [] }: DatasetPolicy,
  center: Settings,
): Terms['data'] {
  const read = new Set([...(center.featureColumns ?? []), ...center.labelColumns])
  const columns = new Map(center.columns?.map((rules) => [rules.name, rules]))
  const used = convert.filter(({ name }) => read.has(name))
  for (const own of used) columns.set(own.name, { ...columns.get(own.name), ...own })
  return {
    ...(rename && { rename: { ...center.rename, ...rename } }),
    ...(csv && { csv: { ...center.csv, ...csv } }),
    ...(missing && { missing: [...new Set([...missing, ...(center.missing ?? [])])] }),
    ...(used.length > 0 && { columns: [...columns.values()] }),
  }
}

/**
 * @param center without the entries that it only repeats
 * @param group the columns of the unit that the campaign protects
 */
export function checkOwnSettings(
  dataset: string,
  policy: DatasetPolicy,
  center: Settings,
  group: readonly string[] = policy.person ?? [],
): void {
  const problem =
    findOtherFormat(policy, center, group) ??
    findOtherName(policy, center, group) ??
    findUseOfPerson(policy, center) ??
    findOriginalValues(policy, center) ??
    findOtherConversion(policy, center)
  if (problem) throw new Refusal(`the site decides how its data set ${dataset} is read, so ${problem}`)
}

/** All but the decimal mark can change which cells are in a column. */
function findOtherFormat(policy: DatasetPolicy, center: Settings, group: readonly string[]) {
  const hasValues = policy.convert !== undefined || group.length > 0
  const isGuarded = hasValues || (policy.rename ?? policy.csv) !== undefined
  const field = Object.keys(center.csv ?? {}).find((key) => key !== 'decimal' || policy.csv?.decimal)
  const remedy = "must come from the site's policy; omit it in the site's DeviceProfile"
  if (isGuarded && field) return `csv.${field} ${remedy}`
  return hasValues && center.longForm && !policy.longForm ? `longForm ${remedy}` : undefined
}

/** The readers ignore case and spaces in a name, and take x.0 for a part of x. */
function createNameTest(names: readonly string[]): (name: string) => boolean {
  const listStems = (name: string): string[] =>
    toLooseName(name)
      .split('.')
      .map((_, index, parts) => parts.slice(0, index + 1).join('.'))
  const whole = new Set(names.map(toLooseName))
  const stems = new Set(names.flatMap(listStems))
  return (name) => stems.has(toLooseName(name)) || listStems(name).some((stem) => whole.has(stem))
}

function findOtherName(policy: DatasetPolicy, center: Settings, group: readonly string[]) {
  const { rename = {}, convert, longForm } = policy
  const shown = new Set([...Object.values(rename), ...(convert ?? []).map(({ name }) => name), ...group])
  // The column of values has the tags' readings before their conversion.
  const isOwn = createNameTest([
    ...shown,
    ...Object.keys(rename),
    ...Object.values({ ...(convert && longForm) }),
  ])
  const made = [
    ...Object.entries(center.rename ?? {}).flat(),
    ...Object.values(center.padding ?? {}).flatMap(({ mask }) => mask ?? []),
  ].find(isOwn)
  if (made !== undefined)
    return `neither rename nor padding.mask may name ${quote(made)}; the owner can rename it in the site's policy`
  const targets = new Set(Object.values(rename))
  const originals = new Set(Object.keys(rename).map(toLooseName))
  const isShown = (name: string): boolean =>
    targets.has(name) || (shown.has(name) && !originals.has(toLooseName(name)))
  const uses = listColumnUses({ ...center, rename: undefined, ...(longForm && { longForm: undefined }) })
  const other = uses.find(({ name }) => isOwn(name) && !isShown(name))
  if (other)
    return `${other.setting} cannot use ${quote(other.name)}; use the names that the site's owner has given`
  const listed = uses.find(
    ({ setting, name }) => ['columns', 'where'].includes(setting) && group.includes(name),
  )
  return (
    listed && `${listed.setting} must not list ${quote(listed.name)}, which identifies the protected group`
  )
}

/** Allows the person's column only in `groupBy`. As an input or a label, the column could single out a person. */
function findUseOfPerson({ person }: DatasetPolicy, center: Settings): string | undefined {
  if (!person) return undefined
  const use = listColumnUses(center).find(
    ({ setting, name }) => setting !== 'groupBy' && person.includes(name),
  )
  if (use) return `${use.setting} must not list ${quote(use.name)}, which identifies the person`
  if (!center.labels) return undefined
  if (!LABEL_TABLES.has(center.labels.type))
    return 'its labels must come from a table, which says whose file each is'
  return areSameColumns(center.groupBy ?? person, person)
    ? undefined
    : `its files can be grouped only by the person, ${person.map(quote).join(' and ')}`
}

/** The readers convert only the named inputs and labels of a table. */
function findOriginalValues({ convert }: DatasetPolicy, center: Settings): string | undefined {
  if (!convert) return undefined
  if (center.labels) return 'it cannot have labels: convert in its policy applies only to tables'
  const names = new Set(convert.map(({ name }) => name))
  const raw = listColumnUses(center).find(
    ({ setting, name }) =>
      names.has(name) && !['featureColumns', 'inputs', 'labelColumns', 'columns'].includes(setting),
  )
  return raw
    ? `${raw.setting} cannot use ${quote(raw.name)}, because it would see the cells before their conversion`
    : findUnnamedColumns(center)
}

function findOtherConversion({ convert = [], missing }: DatasetPolicy, center: Settings): string | undefined {
  const findRules = createRuleFinder(center)
  for (const own of convert) {
    const given = findRules(own.name)
    // A range applies before the scale, so the center's would be in the wrong unit.
    const hasRange = (own.validRange ?? own.scale ?? own.offset) !== undefined
    const field = (
      ['unit', 'values', 'scale', 'offset', ...(hasRange ? ['validRange' as const] : [])] as const
    ).find((key) => given?.[key] !== undefined && digestValue(given[key]) !== digestValue(own[key]))
    if (field) return `columns must not set ${field} for ${quote(own.name)}, which the site converts`
  }
  const markers = new DeclaredMissing(missing)
  const mapped = center.columns?.find(({ values }) => values?.some(({ text }) => markers.has(text)))
  return (
    mapped && `the values of ${quote(mapped.name)} must not replace a cell that the site reads as missing`
  )
}

/** Names the protected unit by the file's columns, because the owner can give them other names later. */
export function getUnit({ rename = {} }: DatasetPolicy, group: readonly string[] = []): string[] {
  const originals = new Map(Object.entries(rename).map(([from, to]) => [to, from]))
  return group.map((name) => toLooseName(originals.get(name) ?? name)).sort()
}
