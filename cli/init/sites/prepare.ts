// Proposes a campaign for sites of which there are only descriptions. Its folder has no data.
import { PURPOSE_ANNOTATION } from '#crds/common/names.ts'
import { NO_GROUP, PERSON, toPlain } from '#data-readers/cells/names.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { sumBy } from '#util/sum.ts'
import { readModelPorts } from '../columns/match-model.ts'
import type { Order } from '../columns/order.ts'
import { formatCells } from '../columns/profile.ts'
import { proposeForColumns } from '../columns/propose.ts'
import { fixScales } from '../columns/scales.ts'
import type { ProfiledSource } from '../columns/source.ts'
import { type Decision, formatRemarks, note, type Remark, set, warn } from '../decisions.ts'
import type { Prepared } from '../prepared.ts'
import { type Draft, extend, type Proposal, type Step } from '../proposal.ts'
import { applySettings, type Request } from '../settings.ts'
import { advise, warnOfNames, warnOfTypes, warnOfUnits } from './differences.ts'
import { profileSites } from './profile.ts'
import { chooseDataset, findDescribed, readDescriptions, type Sites } from './read.ts'

/** The other settings need rows, or concern the files, which each owner describes in the policy. */
const SETTABLE = ['missing', 'columns', 'weightColumn', 'labelColumns']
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
  const source = toSource(name, sites, { flags, order, misnamed })
  const compare: Step = ({ scales }) => {
    const numbers = source.columns.filter((column) => scales?.has(column.name))
    return [...warnOfTypes(sites, numbers), ...warnOfUnits(sites, numbers)]
  }
  const proposal = extend(
    proposeForColumns(source, flags, model && readModelPorts(model)),
    fixScales,
    compare,
    (draft) => describeSites(draft, sites),
    ({ dataset }) => applySettings(dataset, flags.given),
  )
  return { proposal: { ...proposal, groups, siteDataset: [...sites.values()][0]?.name ?? name }, entries: [] }
}

function checkFlags({ test, sheet, splitBy, nodes, horizon, window, task, given }: Request): void {
  const flags = {
    '--test': test,
    '--sheet': sheet,
    '--split-by': splitBy,
    '--nodes': nodes,
    '--horizon': horizon,
    '--window': window,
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

function toSource(
  name: string,
  sites: Sites,
  {
    flags: { label, task, given },
    order,
    misnamed,
  }: { flags: Request; order: Order; misnamed: readonly Remark[] },
): ProfiledSource {
  const labels = [...sites.values()].map((dataset) => findDescribed(dataset, label ?? ''))
  if (labels.includes(undefined) && labels.some(Boolean))
    throw new Error(
      [`--label ${label}: not every site describes this column`, ...formatRemarks(misnamed, 'warning')].join(
        '. Warning: ',
      ),
    )
  const values = new Set(labels.flatMap((column) => Object.keys(column?.values ?? {})))
  const isBare = values.size < 2 && labels.every((column) => column !== undefined && !column.quantiles)
  // Anomaly detection does not train on the label, so the label may have just one value.
  if (isBare && task !== 'anomalies')
    throw new Error(`--label ${label}: the descriptions show fewer than two of its values; ${WITHHELD}`)
  const hasClasses =
    task === undefined
      ? labels.some((column) => !column?.quantiles && Object.keys(column?.values ?? {}).length > 1)
      : task === 'classification'
  const adviseMapping = (column: string): string =>
    advise(sites, 'an owner', `convert: [{name: ${quote(column)}, values: [{text: "OLD", value: "NEW"}]}]`)
  const hostPath = 'Only nodes use this path. The owner of a site chooses its files.'
  return {
    nodes: new Map([...sites].map(([site, { rows }]) => [site, rows])),
    columns: profileSites([...sites.values()], given.settings, hasClasses ? labels : []),
    order,
    examinedRows: sumBy(sites.values(), ({ rows }) => rows),
    mayLack: true,
    adviseMapping,
    decisions: [set('dataset.hostPath', `/srv/tributary/${name}/samples.csv`, hostPath), ...misnamed],
  }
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
          warn(
            person.name,
            `if several rows share a value of ${quote(person.name)}, ask the owners to describe their data with --group ${quote(person.name)}`,
          ),
        ]
      : []
  const isCounted = groupBy && datasets.every((dataset) => toKey(dataset.groupBy) === toKey(groupBy))
  const fields = groupBy ? { groupBy } : {}
  return {
    order: { fields, series: [], omitted: [], warnings, holdsOutGroups: groupBy !== undefined },
    groups: isCounted ? new Map([...sites].map(([site, { groups = 0 }]) => [site, groups])) : undefined,
  }
}

function describeSites({ dataset }: Draft, sites: Sites): Decision[] {
  const remedy = [...sites.values()].every(({ groups }) => groups) ? '' : `: ${WITHHELD}`
  const split = 'they do not show the order of the rows, so rows are held out at random'
  return [
    set('dataset.columns', [...(dataset.columns ?? []), { name: '*', whenUnknown: 'Missing' }], UNKNOWN),
    ...(dataset.groupBy ? [] : [note('descriptions', split)]),
    note('descriptions', `check that no class or input is missing${remedy}`),
  ]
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
