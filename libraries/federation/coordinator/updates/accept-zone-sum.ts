// Accepts a zone sum atomically, with one record for all members. The edge controller first offers the member list
// (`answerOffer`). Acceptance repeats the checks under the campaign's lock.
import { join } from 'node:path'
import { formatList } from '#util/text/shorten.ts'
import { fencedError } from '../campaign/authorization.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { offerDigest, sumKey } from '../campaign/sum-members.ts'
import type { Round } from '../campaign/round.ts'
import { RequestError } from '../errors.ts'
import { findExcludedMembers, placeUpdate, type ExcludedMembers } from '../placement.ts'
import { getZoneMap } from '../plan/zone-map.ts'
import { listDirectory, readRecord, writeRecord } from '#util/files/records.ts'
import { OfferRecord, type MemberRecord, type SumRecord } from '../store/records.ts'

/** The limit applies per zone and round. Accepted offers are exempt, because each adds at least one new node. */
const MAX_OPEN_OFFERS = 256

/** Error reason: some members are already accepted, so the sender must make a new offer without them. */
export const MEMBERS_COUNTED = 'MembersCounted'

interface Offer {
  readonly tier: string
  readonly members: readonly MemberRecord[]
}

export interface OfferResult extends ExcludedMembers {
  readonly offer: string
}

/** Returns the members to exclude. If there are none, persists the offer so that the sum can be uploaded. */
export async function answerOffer(campaign: Campaign, round: Round, record: Offer): Promise<OfferResult> {
  const offer = offerDigest(record.members)
  const key = sumKey(record.tier, offer)
  return campaign.locked(async () => {
    if (round.sums.has(key)) return { counted: [], apart: [], offer }
    const known = findIneligibleMembers(campaign, round, record)
    if (known.length > 0) return { counted: known, apart: [], offer }
    const excluded = findUnplaceable(campaign, round, record.members)
    if (excluded.counted.length === 0) await saveOffer(round, key, record)
    return { ...excluded, offer }
  })
}

async function saveOffer(round: Round, key: string, record: Offer): Promise<void> {
  const names = await listDirectory(join(round.offerDirectory(key), '..'))
  const open = names.map((name) => `${record.tier}/${name}`).filter((known) => !round.sums.has(known))
  if (open.length >= MAX_OPEN_OFFERS && !open.includes(key)) {
    const detail = `zone ${record.tier} has ${open.length} undelivered offers for round ${round.number}`
    throw new RequestError('tooLarge', 'TooManyOffers', detail)
  }
  await writeRecord(join(round.offerDirectory(key), 'offer.json'), record)
}

export async function readOfferedMembers(round: Round, zone: string, offer: string): Promise<MemberRecord[]> {
  const path = join(round.offerDirectory(sumKey(zone, offer)), 'offer.json')
  const record = await readRecord(path, OfferRecord)
  if (record) return record.members
  const detail = `zone ${zone} has made no offer ${offer} to round ${round.number}, or some of its members count already`
  throw new RequestError('missing', 'OfferUnknown', detail)
}

/** Accepts all members or throws. Persisting the record is the commit point. */
export async function acceptSum(
  campaign: Campaign,
  round: Round,
  update: Omit<SumRecord, 'countsIn'>,
): Promise<void> {
  await campaign.locked(async () => {
    const { tier: zone, epoch, members } = update
    if (getZoneMap(campaign.plan).zone(zone)?.epoch !== epoch) throw fencedError(zone, epoch)
    const counted = findIneligibleMembers(campaign, round, update)
    if (counted.length > 0) throw membersCountedError(counted)
    await round.addSum({ ...update, countsIn: placeSum(campaign, round, members) })
    for (const { node } of members) {
      const member = round.updates.get(node)
      if (member) campaign.counted.add(round.number, member)
    }
  })
  campaign.changedFor(...update.members.map(({ node }) => node))
}

/** The members that are already accepted, unknown, or no longer in the zone, sorted by name. */
export function findIneligibleMembers(
  campaign: Campaign,
  round: Round,
  { tier: zone, members }: Offer,
): string[] {
  const zoneNodes = getZoneMap(campaign.plan).members(zone)
  // A selected node's pod may have been deleted after its selection.
  const isKnown = (node: string): boolean => campaign.getPod(node) !== undefined || round.wasAsked(node)
  return members
    .map(({ node }) => node)
    .filter((node) => !zoneNodes.has(node) || !isKnown(node) || round.updates.has(node))
}

function findUnplaceable(
  campaign: Campaign,
  round: Round,
  members: readonly MemberRecord[],
): ExcludedMembers {
  const nodes = members.map(({ node }) => node)
  const excluded = findExcludedMembers(campaign, round, nodes)
  if (excluded) return excluded
  const detail = `round ${round.number} no longer accepts updates, and no later round can accept these`
  throw new RequestError('gone', 'RoundClosed', detail)
}

/** Returns the first round that fits every member. If none fits, throws so that the sender makes a new offer. */
export function placeSum(campaign: Campaign, round: Round, members: readonly MemberRecord[]): number {
  const placement = placeUpdate(campaign, round, ...members.map(({ node }) => node))
  if ('round' in placement) return placement.round
  throw membersCountedError(findUnplaceable(campaign, round, members).counted)
}

export function membersCountedError(counted: readonly string[]): RequestError {
  return new RequestError(
    'conflict',
    MEMBERS_COUNTED,
    `${formatList(counted, 10)} already counted: offer again without them`,
  )
}
