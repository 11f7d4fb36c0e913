// Finds campaigns by name, on a cluster or among a folder's kept runs. Some have only their CampaignRecord.
import { shortenUid } from '#crds/campaign-record/identity.ts'
import { GROUP } from '#crds/common/names.ts'
import {
  type CampaignSource,
  formatReference,
  identifyCampaign,
  pairCampaigns,
} from '#insights/campaign-source.ts'
import { formatList } from '#util/text/shorten.ts'
import { federatedRounds } from '#operator/runtime/custom-resources.ts'
import { printNote } from '../output/print.ts'
import { suggestNames } from '#util/text/close-matches.ts'
import { type FolderFlags, readKeptCampaigns } from './folder.ts'
import { ClusterReader, type ReaderFlags } from './reader.ts'
import { readRecords } from './records.ts'
import { findKind } from './target.ts'

const REFERENCE = /^(?:([^/@]+)\/)?([^/@]+)(?:@([^/@]+))?$/

interface Reference {
  /** Empty for any namespace of a folder. */
  namespace: string
  name: string
  /** The start of the UID, its short form as in the record's name, or the number of a kept run. */
  uid: string | undefined
}

interface Candidates {
  /** Every existing campaign, and the records with the requested names. */
  sources: CampaignSource[]
  /** Of all campaigns, including deleted ones. */
  names: string[]
  /** Where they are, for messages. */
  place: string
}

type ListCandidates = (namespace: string, wanted: readonly Reference[]) => Promise<Candidates>

async function listCandidates(
  reader: ClusterReader,
  namespace: string,
  wanted: readonly Reference[],
): Promise<Candidates> {
  const names = wanted.map(({ name }) => name)
  const [campaigns, { records, campaignNames, problem }] = await Promise.all([
    reader.list(federatedRounds, { namespace }),
    readRecords(reader, namespace, names),
  ])
  if (problem) printNote(`only the last ten rounds of existing campaigns are known: ${problem}`)
  return {
    sources: pairCampaigns(campaigns, records),
    names: [...campaigns.map(({ metadata }) => metadata.name), ...campaignNames],
    place: `namespace ${namespace}`,
  }
}

/** Each text is `[NAMESPACE/]NAME[@UID]`. NAME is a campaign's or a record's; UID may be shortened. */
export async function findCampaigns(
  texts: readonly string[],
  flags: ReaderFlags & FolderFlags,
): Promise<CampaignSource[]> {
  const { folder } = flags
  if (folder === undefined) {
    using reader = new ClusterReader(flags)
    return await selectAll(texts, reader.namespace, (namespace, wanted) =>
      listCandidates(reader, namespace, wanted),
    )
  }
  const kept = await readKeptCampaigns(folder)
  return await selectAll(texts, '', (namespace) => {
    const sources = kept.filter(({ record }) => ['', record?.metadata.namespace].includes(namespace))
    const names = sources.map((source) => identifyCampaign(source).name)
    return Promise.resolve({ sources, names, place: `the kept runs of ${folder}` })
  })
}

async function selectAll(
  texts: readonly string[],
  defaultNamespace: string,
  list: ListCandidates,
): Promise<CampaignSource[]> {
  const references = texts.map((text) => parseReference(text, defaultNamespace))
  const byNamespace = new Map<string, Candidates>()
  for (const [namespace, wanted] of Map.groupBy(references, (each) => each.namespace))
    byNamespace.set(namespace, await list(namespace, wanted))
  const found = references.map((each) =>
    selectCampaign(byNamespace.get(each.namespace) ?? { sources: [], names: [], place: '' }, each),
  )
  const repeated = found.findIndex((source, index) => found.indexOf(source) !== index)
  if (repeated >= 0) throw new Error(`${texts[repeated] ?? ''} names a campaign that is already in the list`)
  return found
}

function parseReference(text: string, defaultNamespace: string): Reference {
  const [, namespace = defaultNamespace, name, uid] = REFERENCE.exec(text) ?? []
  if (name === undefined)
    throw new Error(`${JSON.stringify(text)} is not a campaign; expected NAME, NAMESPACE/NAME or NAME@UID`)
  // `kubectl get -o name` prints KIND.GROUP/NAME. A namespace cannot contain a dot.
  return { namespace: namespace.endsWith(`.${GROUP}`) ? defaultNamespace : namespace, name, uid }
}

/** A reused name means its newest campaign. */
function selectCampaign(
  { sources, names, place }: Candidates,
  { namespace, name, uid }: Reference,
): CampaignSource {
  const named = listNamed(sources, name)
  if (named.length === 0) {
    const hint = findKind(namespace) ? `; write ${name} without a kind` : suggestNames(name, names)
    throw new Error(`no campaign or CampaignRecord ${name} in ${place}${hint}`)
  }
  const matches = (source: CampaignSource): boolean => {
    const whole = identifyCampaign(source).uid
    return source.run
      ? String(source.run.number) === uid
      : whole.startsWith(uid ?? '') || shortenUid(whole) === uid
  }
  const [first, ...others] = uid === undefined ? named : named.filter(matches)
  if (!first || (uid !== undefined && others.length > 0))
    throw new Error(`${name}@${uid ?? ''} does not name one campaign; choose from ${formatRuns(named)}`)
  if (others.length > 0)
    printNote(`using the newest campaign named ${name}; earlier ones: ${formatRuns(others)}`)
  return first
}

/** Newest first. An existing FederatedRound is the newest, whatever time a restored record gives. */
export function listNamed(sources: readonly CampaignSource[], name: string): CampaignSource[] {
  const named = sources.filter((source) => identifyCampaign(source).name === name)
  if (named.length === 0) return sources.filter(({ record }) => record?.metadata.name === name)
  const rank = (source: CampaignSource): string =>
    source.campaign ? 'z' : identifyCampaign(source).createdAt
  return named.sort((a, b) => (b.run?.number ?? 0) - (a.run?.number ?? 0) || rank(b).localeCompare(rank(a)))
}

export function formatRuns(sources: readonly CampaignSource[]): string {
  const runs = sources.map((source) => `${formatReference(source)} (${identifyCampaign(source).createdAt})`)
  return formatList(runs, 5)
}
