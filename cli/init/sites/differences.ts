// Finds the sites whose names, types or units differ from the others', and says what their owners can do.
import { quote } from '#data-readers/table/diagnosis.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { DistantNodes } from '#federation/coordinator/summary/distant-nodes.ts'
import { EMPTY, getDeviation, type Moments, pool } from '#federation/coordinator/summary/moments.ts'
import { formatClauses, formatList } from '#util/text/shorten.ts'
import { formatCells, type Profile } from '../columns/profile.ts'
import { type Remark, warn } from '../decisions.ts'
import { findDescribed, type Sites } from './read.ts'

/** Ends a sentence that names a difference. */
export function advise(sites: Sites, owner: string, setting: string): string {
  const [dataset] = sites.values()
  return `${owner} can add \`${setting}\` to datasets.${dataset?.name} in the site's policy, and describe it again`
}

/** A name is usual if most sites have it. In a tie, the first site decides. */
export function warnOfNames(sites: Sites, ignored: readonly string[]): Remark[] {
  const skipped = new Set(ignored.map(toLooseName))
  const own = [...sites.values()].map(
    ({ columns }) => new Map(columns.map(({ name }) => [toLooseName(name), name])),
  )
  const all = Map.groupBy(
    own.flatMap((names) => [...names]),
    ([key]) => key,
  )
  const isUsual = (key: string): boolean =>
    2 * (all.get(key)?.length ?? 0) + Number(own[0]?.has(key)) > sites.size
  const usual = [...all].filter(([key]) => isUsual(key) && !skipped.has(key))
  return [...sites.keys()].flatMap((site, at) => {
    const lacking = usual.flatMap(([key, [[, name] = ['', '']]]) => (own[at]?.has(key) ? [] : name))
    const extra = [...(own[at] ?? [])].flatMap(([key, name]) => (isUsual(key) ? [] : name))
    if (lacking.length === 0) return []
    const lacks = `site ${site} does not describe ${formatCells(lacking)}`
    if (extra.length === 0) return warn(site, lacks)
    const pairs = extra.map((name, place) => `${quote(name)}: ${quote(lacking[place] ?? '')}`)
    const rename = `rename: {${extra.length === lacking.length ? formatList(pairs, 10) : 'OLD: NEW'}}`
    return warn(site, `${lacks}, but ${formatCells(extra)}`, {
      flag: `if these mean the same, ${advise(sites, 'its owner', rename)}`,
    })
  })
}

/** A site fails on a cell that is not a number. Categories that are numbers at some sites have their own warning. */
export function warnOfTypes(sites: Sites, numbers: readonly Profile[]): Remark[] {
  return numbers.flatMap(({ name }) => {
    const types = Map.groupBy(sites, ([, dataset]) => {
      const { type, unit } = findDescribed(dataset, name) ?? {}
      return unit === undefined ? type : `${type} in ${quote(unit)}`
    })
    const parts = [...types].map(
      ([type, same]) =>
        `${formatList(
          same.map(([site]) => site),
          3,
        )}: ${type}`,
    )
    const setting = `convert: [{name: ${quote(name)}, unit: TEXT, scale: FACTOR}]`
    return types.size > 1
      ? warn(name, `column ${quote(name)} has different types (${formatClauses(parts, 4)})`, {
          flag: advise(sites, 'an owner', setting),
        })
      : []
  })
}

export function warnOfUnits(sites: Sites, numbers: readonly Profile[]): Remark[] {
  const names = [...sites.keys()]
  const format = (moments: Moments): string =>
    `${Number(moments.mean.toPrecision(3))} ± ${Number(getDeviation(moments).toPrecision(2))}`
  return numbers.flatMap((column) => {
    const measured = column.measure()
    const distant = new DistantNodes<0>()
    for (const [at, moments] of measured.entries()) distant.add(names[at] ?? '', 0, moments)
    const setting = `convert: [{name: ${quote(column.name)}, scale: FACTOR, offset: NUMBER}]`
    return [...distant.list().keys()].map((site) => {
      const at = names.indexOf(site)
      const others = measured.toSpliced(at, 1).reduce(pool, EMPTY)
      const evidence = `column ${quote(column.name)} is about ${format(measured[at] ?? EMPTY)} at site ${site}, and ${format(others)} elsewhere`
      return warn(column.name, evidence, {
        flag: `if the site has another unit, ${advise(sites, 'its owner', setting)}`,
      })
    })
  })
}
