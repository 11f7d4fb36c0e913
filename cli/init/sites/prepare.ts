// Proposes a campaign for sites of which there are only descriptions. Its folder has no data.
import { PURPOSE_ANNOTATION } from '#crds/common/names.ts'
import { PERSON, toPlain, NO_GROUP } from '#data-readers/cells/names.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import type { ColumnDescription } from '#site-agent/description/format.ts'
import type { Proposal } from '../proposal.ts'
import { type Request, withSettings } from '../settings.ts'
import { readSignature } from '../columns/match-model.ts'
import type { Order } from '../columns/order.ts'
import type { Prepared } from '../tables/prepare.ts'
import { formatCells, type Profile, profileColumns } from '../columns/profile.ts'
import type { Tables } from '../columns/propose.ts'
import { convertTables, proposeForColumns } from '../tables/propose.ts'
import { withFixedScales } from '../columns/scales.ts'
import { findDescribed, toTable } from './cells.ts'
import { advise, warnOfNames, warnOfTypes, warnOfUnits } from './differences.ts'
import { chooseDataset, readDescriptions, type Sites } from './read.ts'

/** The other settings need rows, or concern the files, which each owner describes in the policy. */
const SETTABLE = ['missing', 'columns', 'weightColumn', 'labelColumns']
const KINDS: Partial<Record<ColumnDescription['type'], Profile['kind']>> = {
  Identifier: 'identifier',
  Time: 'time',
  Text: 'text',
}
const UNKNOWN =
  'A description names no rare category or class. Such an input is missing, and such a label skips its row.'
const WITHHELD = `an owner who describes the data without --group withholds even common values, so ask for descriptions with --group COLUMN or --group ${NO_GROUP}`

/** Returns undefined unless `--data` names descriptions. */
export async function prepareSites(
  name: string,
  flags: Request,
  model: Uint8Array | undefined,
): Promise<Prepared | undefined> {
  const descriptions = await readDescriptions(flags.data)
  if (!descriptions) return undefined
  checkFlags(flags)
  const sites = chooseDataset(descriptions, name, flags.label)
  const misnamed = warnOfNames(sites, flags.ignore ?? [])
  const { order, groups } = findGroups(sites, flags)
  if (order.holdsOutGroups && !groups && flags.epsilon !== undefined)
    throw new Error(
      `--epsilon needs the number of groups at every site; ask the owners to describe their data with --group ${order.fields.groupBy?.map(quote).join(' ')}`,
    )
  const data = toTables(name, sites, { flags, order, misnamed })
  const proposal = withFixedScales(proposeForColumns(data, flags, model && readSignature(model)))
  const numbers = profileColumns([...convertTables(data, flags).nodes.values()]).filter((column) =>
    proposal.scales?.has(column.name),
  )
  const warnings = [
    ...misnamed,
    ...warnOfTypes(sites, numbers),
    ...warnOfUnits(sites, numbers),
    ...proposal.warnings,
  ]
  const dataset = [...sites.values()][0]?.name ?? name
  const tolerant = withSettings(
    {
      ...withComments(proposal),
      notes: [...proposal.notes, `check that no class or input is missing: ${WITHHELD}`],
      groups,
      warnings,
      siteDataset: dataset,
    },
    { settings: { columns: [{ name: '*', whenUnknown: 'Missing' }] }, removed: [] },
  )
  return { proposal: withSettings(tolerant, flags.given), entries: [] }
}

function checkFlags({ test, sheet, splitBy, nodes, horizon, task, given }: Request): void {
  const flags = {
    '--test': test,
    '--sheet': sheet,
    '--split-by': splitBy,
    '--nodes': nodes,
    '--horizon': horizon,
  }
  const refused = [
    ...Object.entries(flags).flatMap(([flag, value]) => (value === undefined ? [] : flag)),
    ...(task === 'forecast' ? ['--task forecast'] : []),
    ...Object.keys(given.settings).flatMap((field) => (SETTABLE.includes(field) ? [] : `--set ${field}`)),
    ...((given.settings.labelColumns?.length ?? 0) > 1 ? ['--set labelColumns with several columns'] : []),
  ].at(0)
  if (refused)
    throw new Error(
      `${refused} needs the rows of the data, which descriptions of sites do not have; remove it, and edit the manifests afterwards`,
    )
}

function toTables(
  name: string,
  sites: Sites,
  { flags: { label, task }, order, misnamed }: { flags: Request; order: Order; misnamed: readonly string[] },
): Tables {
  const labels = [...sites.values()].map((dataset) => findDescribed(dataset, label ?? ''))
  if (labels.includes(undefined) && labels.some(Boolean))
    throw new Error(
      [`--label ${label}: not every site describes this column`, ...misnamed].join('. Warning: '),
    )
  const values = new Set(labels.flatMap((column) => Object.keys(column?.values ?? {})))
  const isBare = values.size < 2 && labels.every((column) => column !== undefined && !column.quantiles)
  // A detector of anomalies does not learn from its label.
  if (isBare && task !== 'anomalies')
    throw new Error(`--label ${label}: the descriptions show fewer than two of its values; ${WITHHELD}`)
  const hasClasses =
    task === undefined
      ? labels.some((column) => !column?.quantiles && Object.keys(column?.values ?? {}).length > 1)
      : task === 'classification'
  const nodes = new Map(
    [...sites].map(([site, dataset], at) => [site, toTable(dataset, hasClasses ? labels[at] : undefined)]),
  )
  const columns = [...sites.values()].flatMap((dataset) => dataset.columns)
  const kinds = new Map(columns.map((column) => [column.name, KINDS[column.type]]))
  const adviseMapping = (column: string): string =>
    advise(sites, 'an owner', `convert: [{name: ${quote(column)}, values: [{text: "OLD", value: "NEW"}]}]`)
  const location = { hostPath: `/srv/tributary/${name}/samples.csv` }
  return { nodes, order, location, described: { kinds, adviseMapping } }
}

/** Only an owner can count groups, so `groups` is absent unless all have. */
function findGroups(sites: Sites, { group }: Request): Pick<Proposal, 'groups'> & { order: Order } {
  const datasets = [...sites.values()]
  const toKey = (names: readonly string[] = []): string => JSON.stringify(names.map(toLooseName))
  const declared = [
    ...new Map(
      datasets.flatMap(({ groupBy }) => (groupBy ? [[toKey(groupBy), groupBy] as const] : [])),
    ).values(),
  ]
  if (group === undefined && declared.length > 1)
    throw new Error(
      `the sites have different groups (${declared.map(formatCells).join('; ')}); if these mean the same, ${advise(sites, 'an owner', 'rename: {OLD: NEW}')}; otherwise choose one with --group`,
    )
  const wanted = group === undefined ? declared[0] : group === NO_GROUP ? undefined : [group]
  const groupBy = wanted?.map((column) => {
    const found = datasets.map((dataset) => findDescribed(dataset, column))
    const site = [...sites.keys()][found.indexOf(undefined)]
    if (site === undefined) return found[0]?.name ?? column
    throw new Error(
      `site ${site} does not describe ${quote(column)}, which names the groups; if it has another name there, ${advise(sites, 'its owner', `rename: {OLD: ${quote(column)}}`)}; otherwise pass another --group`,
    )
  })
  const person = datasets[0]?.columns.find(
    ({ name, type }) => type === 'Identifier' && PERSON.test(toPlain(name)),
  )
  const warnings =
    person && !groupBy && group === undefined
      ? [
          `if several rows share a value of ${quote(person.name)}, ask the owners to describe their data with --group ${quote(person.name)}`,
        ]
      : []
  const isCounted = groupBy && datasets.every((dataset) => toKey(dataset.groupBy) === toKey(groupBy))
  const fields = groupBy ? { groupBy } : {}
  return {
    order: { fields, comments: {}, series: [], omitted: [], warnings, holdsOutGroups: groupBy !== undefined },
    groups: isCounted ? new Map([...sites].map(([site, { groups = 0 }]) => [site, groups])) : undefined,
  }
}

function withComments({ dataset, campaign, ...proposal }: Proposal): Proposal {
  const hostPath = 'Only nodes use this path. The owner of a site chooses its files.'
  const split = 'A description does not show the order of the rows, so they are held out at random.'
  return {
    ...proposal,
    dataset: { ...dataset, comments: { ...dataset.comments, hostPath, columns: UNKNOWN } },
    campaign: dataset.fields.groupBy
      ? campaign
      : { ...campaign, comments: { ...campaign.comments, 'evaluation.split': split } },
  }
}

/** The last line is the command to run now. */
export function listSiteSteps(folder: string): string[] {
  return [
    'The data stays at the sites, so simulate and run cannot train this folder.',
    'Each owner will see the campaign in tributary site pending, and it starts when all have approved it.',
    `To tell the owners why, add the annotation ${PURPOSE_ANNOTATION} to the FederatedRound.`,
    'Next, apply it in a namespace that the Sites list:',
    `  ${formatCommand(['kubectl', 'apply', '-k', folder])}`,
  ]
}
