// Reads the files of `tributary site describe`, and finds the data set that the sites share.
import { open, stat } from 'node:fs/promises'
import { parse } from 'yaml'
import { ObjectName } from '#crds/common/kubernetes.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { sanitize } from '#insights/sanitize.ts'
import {
  type ColumnDescription,
  type DatasetDescription,
  DESCRIPTION_KIND,
  SiteDescription,
} from '#site-agent/description/format.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readBounded } from '#util/files/bounded.ts'
import { formatClauses, formatList, truncate } from '#util/text/shorten.ts'

/** The shared data set of each site, by the site's name. */
export type Sites = ReadonlyMap<string, DatasetDescription>

const MAX_BYTES = 1024 * 1024
const START_BYTES = 4096
const KIND_LINE = new RegExp(`^kind: ${DESCRIPTION_KIND}\\s*$`, 'm')

/** Returns undefined if the paths name data. */
export async function readDescriptions(paths: readonly string[]): Promise<SiteDescription[] | undefined> {
  const marks = await Promise.all(paths.map(isDescription))
  if (!marks.includes(true)) return undefined
  if (marks.includes(false))
    throw new Error(
      `--data mixes descriptions of sites with ${paths[marks.indexOf(false)]}, which is none; describe that data too, with tributary site describe`,
    )
  const all: SiteDescription[] = []
  for (const path of paths) {
    const description = await readDescription(path)
    if (all.some(({ site }) => site === description.site))
      throw new Error(`${path}: another file also describes site ${description.site}; pass one file per site`)
    all.push(description)
  }
  return all
}

async function isDescription(path: string): Promise<boolean> {
  if (/\.ya?ml$/i.test(path)) return true
  // Opening a named pipe would block.
  if (!(await stat(path).catch(() => undefined))?.isFile()) return false
  await using file = await open(path).catch(() => undefined)
  const start = await file?.read(Buffer.alloc(START_BYTES))
  return KIND_LINE.test(start?.buffer.toString('utf8', 0, start.bytesRead) ?? '')
}

async function readDescription(path: string): Promise<SiteDescription> {
  const text = new TextDecoder().decode(await readBounded(path, MAX_BYTES))
  const fail = (problem: string): Error =>
    new Error(`${path}: ${sanitize(truncate(problem, 500))}; expected the output of tributary site describe`)
  let value: unknown
  try {
    // The check for repeated keys is quadratic.
    value = parse(text, { maxAliasCount: 0, uniqueKeys: false, logLevel: 'error', prettyErrors: false })
  } catch (error) {
    throw fail(`it is not valid YAML: ${getErrorMessage(error)}`)
  }
  const { data, error } = SiteDescription.safeParse(value)
  if (data) return data
  // The other problems follow from a wrong kind or version.
  const basic = error.issues.filter(({ path: [field] }) => field === 'kind' || field === 'formatVersion')
  const issues = basic.length > 0 ? basic.slice(0, 1) : error.issues
  throw fail(
    formatClauses(
      issues.map((issue) => `${issue.path.join('.') || 'the file'}: ${issue.message}`),
      3,
    ),
  )
}

/** Among several data sets, takes the one that has the folder's name, or else the only one with the label. */
export function chooseDataset(all: readonly SiteDescription[], folder: string, label = ''): Sites {
  const names = all.map(({ datasets }) => new Set(datasets.map(({ name }) => name)))
  const shared = [...names.reduce((one, other) => one.intersection(other))]
  const select = (name: string): Sites =>
    new Map(
      all.flatMap(({ site, datasets }) =>
        datasets.flatMap((each) => (each.name === name ? [[site, each] as const] : [])),
      ),
    )
  const labeled = shared.filter((name) =>
    [...select(name).values()].some((each) => findDescribed(each, label)),
  )
  const [name, other] = shared.includes(folder) ? [folder] : labeled.length > 0 ? labeled : shared
  if (name === undefined) {
    const own = all.map(({ site }, at) => `${site}: ${formatList([...(names[at] ?? [])].map(quote), 3)}`)
    throw new Error(
      `the sites share no data set (${formatClauses(own, 8)}); their owners must give it the same name, in --dataset or in the policy`,
    )
  }
  if (other !== undefined)
    throw new Error(
      `the sites share the data sets ${formatList(shared.map(quote), 8)}; name the folder after one of them`,
    )
  if (!ObjectName.safeParse(name).success)
    throw new Error(
      `a manifest cannot name data set ${quote(name)}; its owners must use lower-case letters, digits and -`,
    )
  return select(name)
}

export function findDescribed({ columns }: DatasetDescription, name: string): ColumnDescription | undefined {
  const loose = toLooseName(name)
  return (
    columns.find((each) => each.name === name) ?? columns.find((each) => toLooseName(each.name) === loose)
  )
}
