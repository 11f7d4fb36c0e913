// Explains the problems of the objects with one name. A campaign and its model often share it, so all are explained.
import { pairCampaigns } from '#insights/campaign-source.ts'
import { diagnose } from '#insights/diagnosis/diagnose.ts'
import type { Finding } from '#insights/finding.ts'
import { toSafeJson } from '#insights/sanitize.ts'
import { getErrorMessage } from '#util/errors.ts'
import { formatList } from '#util/text/shorten.ts'
import { nodes } from '#operator/kube/resources.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import {
  deviceProfiles,
  edgeModels,
  federatedRounds,
  privacyBudgets,
  sites,
} from '#operator/runtime/custom-resources.ts'
import { findCampaigns, listNamed } from '../cluster/campaigns.ts'
import { suggestNames } from '#util/text/close-matches.ts'
import { fillCommand } from '#crds/problems/advice.ts'
import { DESCRIBE_SITE } from '#crds/problems/commands.ts'
import { type Fleet, readFleet } from '../cluster/fleet.ts'
import { type FolderFlags, readKeptCampaigns, selectLastRuns } from '../cluster/folder.ts'
import { ClusterReader, type ReaderFlags } from '../cluster/reader.ts'
import { type NamedRecords, readRecords } from '../cluster/records.ts'
import { parseTarget, type Target } from '../cluster/target.ts'
import type { Dependencies } from '../dependencies.ts'
import { type FailOn, formatSubject, getOutputWidth, setExitStatus, type View } from '../output/findings.ts'
import { print, printNote } from '../output/print.ts'
import { readWarnings } from './events.ts'
import {
  explainDeleted,
  explainKept,
  explainObjects,
  explainProgram,
  type Explanation,
  listBudgets,
  listObjects,
} from './explanation.ts'
import { formatExplanation } from './format.ts'
import { listUnselectedSites } from './sites.ts'

export interface WhyFlags extends ReaderFlags, FolderFlags {
  output?: 'json'
  failOn?: FailOn
}

type Explained = Omit<View, 'width'> & { explanation: Explanation }

export async function explain(
  text: string | undefined,
  flags: WhyFlags,
  { now }: Dependencies,
): Promise<void> {
  const { folder } = flags
  const { explanation, ...rest } = await (folder === undefined
    ? explainOnCluster(text, flags, now)
    : explainInFolder(text, folder, now))
  const view = { ...rest, width: getOutputWidth() }
  setExitStatus(explanation.findings, flags.failOn)
  await print(flags.output === 'json' ? toSafeJson(explanation) : formatExplanation(explanation, view))
}

async function explainInFolder(
  text: string | undefined,
  folder: string,
  now: Dependencies['now'],
): Promise<Explained> {
  // The explanation itself calls a campaign fr/NAME.
  const sources =
    text === undefined
      ? selectLastRuns(await readKeptCampaigns(folder), 1)
      : await findCampaigns([text.replace(/^fr\//, '')], { folder })
  const explanation = explainKept(sources)
  return { explanation, now: now(), namespace: explanation.objects[0]?.namespace }
}

async function explainOnCluster(
  text: string | undefined,
  flags: WhyFlags,
  now: Dependencies['now'],
): Promise<Explained> {
  if (text === undefined) throw new Error('name the object to explain, or use --folder')
  const target = parseTarget(text)
  if (target.kind === 'Site') throw new Error(describeSite(target.name))
  using reader = new ClusterReader(flags)
  const { namespace } = reader
  const objects = await readFleet(reader, namespace, now)
  // Lacking permission to list budgets is an error only if the user asked about a budget.
  const budgets =
    target.kind === 'PrivacyBudget'
      ? await reader.list(privacyBudgets, { namespace })
      : (await reader.listIfAvailable(privacyBudgets, { namespace })).items
  const fleet = { ...objects, budgets }
  const findings = diagnose(fleet)
  const live = await widenForHub(reader, explainObjects(fleet, findings, target), now)
  const found = live.objects.length > 0 ? live : await explainRecord(reader, fleet, findings, target)
  const { items, problem } = await reader.listIfAvailable(sites, {})
  // A user who may not list Sites must not be told that they are gone.
  const unselectedSites = problem === undefined ? listUnselectedSites(found.objects, fleet, items) : []
  const explanation = {
    ...found,
    events: await readWarnings(reader, found),
    ...(unselectedSites.length > 0 && { unselectedSites }),
  }
  return { explanation, now: fleet.now, namespace }
}

/** Some problems of the hub show only in the objects that they affect, which may be in any namespace. */
async function widenForHub(
  reader: ClusterReader,
  local: Explanation,
  now: Dependencies['now'],
): Promise<Explanation> {
  if (local.objects[0]?.kind !== 'Hub') return local
  const fleet = await readFleet(reader, undefined, now).catch((error: unknown) => {
    printNote(`only namespace ${reader.namespace} was checked: ${getErrorMessage(error)}`)
  })
  return fleet ? explainProgram(fleet, diagnose(fleet), 'hub') : local
}

/** Records are large, so they are read only if no other object has the name. */
async function explainRecord(
  reader: ClusterReader,
  fleet: Fleet,
  findings: readonly Finding[],
  target: Target,
): Promise<Explanation> {
  const { namespace } = reader
  const { kind, name } = target
  const isCampaign = [undefined, 'FederatedRound', 'CampaignRecord'].includes(kind)
  const { records, campaignNames, problem }: NamedRecords = isCampaign
    ? await readRecords(reader, namespace, [name])
    : { records: [], campaignNames: [] }
  const sources = isCampaign ? pairCampaigns(fleet.campaigns, records) : []
  const [source] = listNamed(sources, name)
  if (source?.campaign)
    return explainObjects(fleet, findings, { kind: 'FederatedRound', name: source.campaign.metadata.name })
  if (source) return explainDeleted(source)
  const objects = [...listObjects(fleet), ...listBudgets(fleet)]
  const view = { now: fleet.now, namespace, width: Infinity }
  const otherKinds = objects
    .filter((object) => object.name === name)
    .map((object) => formatSubject(object, view))
  const names = [...objects.map((each) => each.name), ...campaignNames]
  const hint =
    otherKinds.length > 0
      ? `; did you mean ${otherKinds.join(' or ')}?`
      : (await findNamespaces(reader, name)) || (await explainNode(reader, name)) || suggestNames(name, names)
  const unread = problem === undefined ? '' : ` (deleted campaigns were not searched: ${problem})`
  throw new Error(
    `no ${kind ?? 'campaign, model or profile'} ${name} in namespace ${namespace}${hint}${unread}`,
  )
}

const describeSite = (name: string): string =>
  `why explains the campaigns and models that a site affects; for the site, run: ${fillCommand(DESCRIBE_SITE, { node: name })}`

async function explainNode(reader: ClusterReader, name: string): Promise<string> {
  const selection = { fieldSelector: `metadata.name=${name}` }
  if ((await reader.listIfAvailable(sites, selection)).items.length > 0) return `; ${describeSite(name)}`
  const { items } = await reader.listIfAvailable(nodes, selection)
  return items.length === 0 ? '' : `; ${name} is a node, and status -A names the nodes that have problems`
}

/** Returns a suffix for the error message; empty also if the user may read only this namespace. */
async function findNamespaces(reader: ClusterReader, name: string): Promise<string> {
  const types: ResourceType<KubeObject>[] = [federatedRounds, edgeModels, deviceProfiles]
  const fieldSelector = `metadata.name=${name}`
  const lists = await Promise.all(types.map((type) => reader.listIfAvailable(type, { fieldSelector })))
  const namespaces = new Set(
    lists.flatMap(({ items }) => items.map(({ metadata }) => `-n ${metadata.namespace ?? ''}`)),
  )
  return namespaces.size === 0 ? '' : `; try ${formatList([...namespaces], 3)}`
}
