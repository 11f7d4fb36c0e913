// Finds campaigns by name, including those of which only the CampaignRecord is left.
import { shortenUid } from '#crds/campaign-record/identity.ts'
import { GROUP } from '#crds/common/names.ts'
import { type CampaignSource, identifyCampaign, pairCampaigns } from '#insights/campaign-source.ts'
import { formatList } from '#lib/text/shorten.ts'
import { federatedRounds } from '#operator/runtime/custom-resources.ts'
import { printNote } from '../output/print.ts'
import { suggestNames } from '#lib/text/close-matches.ts'
import type { ClusterReader } from './reader.ts'
import { readRecords } from './records.ts'
import { findKind } from './target.ts'

const REFERENCE = /^(?:([^/@]+)\/)?([^/@]+)(?:@([^/@]+))?$/

interface Reference {
  namespace: string
  name: string
  /** The start of the UID, or its short form as in the record's name. */
  uid: string | undefined
}

interface Candidates {
  /** Every existing campaign, and the records with the requested names. */
  sources: CampaignSource[]
  /** Of all campaigns, including deleted ones. */
  names: string[]
}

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
  }
}

/** Each text is `[NAMESPACE/]NAME[@UID]`. NAME is a campaign's or a record's; UID may be shortened. */
export async function findCampaigns(
  reader: ClusterReader,
  texts: readonly string[],
): Promise<CampaignSource[]> {
  const references = texts.map((text) => parseReference(text, reader.namespace))
  const byNamespace = new Map<string, Candidates>()
  for (const [namespace, wanted] of Map.groupBy(references, (each) => each.namespace))
    byNamespace.set(namespace, await listCandidates(reader, namespace, wanted))
  const found = references.map((each) =>
    selectCampaign(byNamespace.get(each.namespace) ?? { sources: [], names: [] }, each),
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
function selectCampaign({ sources, names }: Candidates, { namespace, name, uid }: Reference): CampaignSource {
  const named = listNamed(sources, name)
  if (named.length === 0) {
    const hint = findKind(namespace) ? `; write ${name} without a kind` : suggestNames(name, names)
    throw new Error(`no campaign or CampaignRecord ${name} in namespace ${namespace}${hint}`)
  }
  const matches = (whole: string): boolean => whole.startsWith(uid ?? '') || shortenUid(whole) === uid
  const [first, ...others] = named.filter((source) => matches(identifyCampaign(source).uid))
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
  return named.sort((a, b) => rank(b).localeCompare(rank(a)))
}

function formatRuns(sources: readonly CampaignSource[]): string {
  const runs = sources.map((source) => {
    const { name, uid, createdAt } = identifyCampaign(source)
    return `${name}@${shortenUid(uid)} (${createdAt})`
  })
  return formatList(runs, 5)
}
