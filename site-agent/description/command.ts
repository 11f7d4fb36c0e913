// `tributary site describe` prints what the center needs to write a campaign. It sends nothing and stores nothing.
import { Document, isMap, isScalar, isSeq, visit } from 'yaml'
import type { Dependencies } from '#edge-agent/actions/context.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readRecord } from '#util/files/records.ts'
import { ProfileFile } from '../collection/profile-file.ts'
import { type DescribeFlags, parseDatasets } from '../commands/flags.ts'
import { escapeText } from '../log.ts'
import { readPolicy } from '../policy.ts'
import { checkSiteName, getSitePaths, SiteIdentity } from '../state.ts'
import { describeDataset } from './dataset.ts'
import { type DatasetDescription, DESCRIPTION_KIND, type SiteDescription } from './format.ts'
import { readSources } from './sources.ts'

const PREFACE = `# Nothing has been sent. Read this file, delete the columns and values that you do not want to share, and pass it on.
# It lies outside every guarantee: it has no noise, no budget counts it, and two versions of it can show what changed.
# Counts, shares and percentiles (p50 is the median) are rounded. At least \`floor\` rows have each listed value, and as
# many lie on each side of a percentile. Where \`groups\` is set, the floor counts groups. Rarer values may exist even
# if the shares add up to 1. Without \`groups\`, one person with many rows can make a value look common.
`
/** Printed even if no value was withheld. Otherwise this note would reveal that someone has a rare value. */
const CAUTIOUS = `# Nobody has said who the person is, so the floor also counts the values of every column that repeats. Even common
# values may therefore be absent, and a \`groupBy\` is only a guess from a name. With --group, the owner can describe more.
`
const PLAIN = /^[A-Za-z][\w./-]*$/

export async function describeSite(
  flags: DescribeFlags,
  { environment }: Pick<Dependencies, 'environment'>,
): Promise<{ text: string; notes: string[] }> {
  const paths = getSitePaths(flags.stateFolder, environment)
  const joined = await readSources(paths)
  const site = flags.name ?? (await readRecord(paths.identity, SiteIdentity))?.name
  const file = flags.policy ?? joined?.policy
  const profile = joined?.profile && (await new ProfileFile(joined.profile, paths).read())
  const policy = await readPolicy(file, { ...joined?.datasets, ...parseDatasets(flags.dataset) }, profile)
  if (site === undefined || policy.datasets.size === 0)
    throw new Error(
      `${paths.root} names no site with data sets; pass the --state-folder of tributary join, or the same --name, --dataset and --policy`,
    )
  checkSiteName(site)
  const notes = file === undefined ? ['there is no --policy, so all columns are described'] : []
  const datasets: DatasetDescription[] = []
  let isCautious = false
  for (const [name, dataset] of policy.datasets)
    try {
      if (dataset.sensor) throw new Error("it is a sensor's readings, and the profile lists their columns")
      const described = await describeDataset(name, dataset, flags.group)
      datasets.push(described.description)
      isCautious ||= described.isCautious
      notes.push(...described.notes.map((note) => `data set ${name}: ${note}`))
    } catch (error) {
      notes.push(`data set ${name} is not described: ${getErrorMessage(error)}`)
    }
  if (datasets.length === 0) throw new Error(notes.slice(-policy.datasets.size).map(escapeText).join('\n'))
  return {
    text:
      PREFACE +
      (isCautious ? CAUTIOUS : '') +
      render({ kind: DESCRIPTION_KIND, formatVersion: 1, site, datasets }),
    notes: notes.map(escapeText),
  }
}

export async function printDescription(flags: DescribeFlags, dependencies: Dependencies): Promise<void> {
  const { text, notes } = await describeSite(flags, dependencies)
  process.stdout.write(text)
  for (const note of notes) process.stderr.write(`note: ${note}\n`)
}

/** Each column takes one line, and no cell can hide from its reader. */
function render(description: SiteDescription): string {
  const document = new Document(description, { aliasDuplicateObjects: false })
  visit(document, {
    Seq(_key, node) {
      node.flow = node.items.every(isScalar)
    },
    Pair(_key, { key, value }) {
      if (isScalar(key) && key.value === 'columns' && isSeq(value))
        for (const item of value.items) if (isMap(item)) item.flow = true
    },
    Scalar(_key, node) {
      if (typeof node.value === 'string' && !PLAIN.test(node.value)) node.type = 'QUOTE_DOUBLE'
    },
  })
  const text = document.toString({ lineWidth: 0, doubleQuotedAsJSON: true, flowCollectionPadding: false })
  const escape = (char: string): string => `\\U${char.codePointAt(0)?.toString(16).padStart(8, '0')}`
  return text.replaceAll(/(?!\n)[\p{C}\p{Zl}\p{Zp}]/gu, escape)
}
