// Resolves an upload's target (a node's plain or masked update, or a zone sum) and checks that the caller may write to it.
import type { IncomingHttpHeaders } from 'node:http'
import { getPlanType } from '#federation/campaign-types.ts'
import { RequestError } from '../errors.ts'
import type { UpdateKey } from '../server/http.ts'
import type { ReviewedIdentity } from '../server/identity.ts'
import { requireController, requireParticipant } from '../campaign/authorization.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { readOfferedMembers } from './accept-zone-sum.ts'
import type { Round } from '../campaign/round.ts'
import type { StoredGroup } from '../store/groups.ts'
import type { MemberRecord } from '../store/records.ts'
import { sumKey } from '../campaign/sum-members.ts'
import { readOfferDigest } from './upload-headers.ts'

/** The members of a zone sum and the edge controller that sends it. */
export interface OfferedSum {
  readonly tier: string
  readonly epoch: number
  /** Digest of the member list. */
  readonly offer: string
  readonly members: readonly MemberRecord[]
}

export interface UploadTarget {
  readonly campaign: Campaign
  readonly round: Round
  /** Name of the node, or of the zone. */
  readonly participant: string
  /** Directory in which the upload is spooled. */
  readonly directory: string
  /** Set for a zone sum. */
  readonly offered?: OfferedSum
  /** Set for a masked update. */
  readonly group?: StoredGroup
}

export async function resolveUploadTarget(
  campaign: Campaign | undefined,
  identity: ReviewedIdentity,
  { key, headers }: { key: UpdateKey; headers: IncomingHttpHeaders },
): Promise<UploadTarget> {
  if (!campaign) throw new RequestError('missing', 'UnknownRound', `campaign ${key.campaign} not found`)
  const { participant } = key
  const offer = readOfferDigest(headers)
  if (offer === undefined || key.group !== undefined) {
    const node = requireParticipant(identity, campaign)
    if (node !== participant) {
      const detail = `a pod on ${node} cannot send the update of ${participant}`
      throw new RequestError('forbidden', 'NotThisParticipant', detail)
    }
    const round = requireRound(campaign, key.round)
    if (key.group === undefined)
      return { campaign, round, participant, directory: round.uploadDirectory(participant) }
    const group = round.groups.get(key.group)
    // A restored hub may not know the group. The pod then waits for its next task, as if the group had been dissolved.
    if (!group) throw new RequestError('gone', 'GroupClosed', `round ${key.round} has no group ${key.group}`)
    return { campaign, round, participant, directory: group.memberDirectory(participant), group }
  }
  const { epoch } = requireController(identity, campaign, participant)
  const round = requireRound(campaign, key.round)
  const members = await readOfferedMembers(round, participant, offer)
  const directory = round.offerDirectory(sumKey(participant, offer))
  return { campaign, round, participant, directory, offered: { tier: participant, epoch, offer, members } }
}

/** Returns the round. Throws if it has been removed, is not open yet or is still surveying, and for a task. */
export function requireRound(campaign: Campaign, number: number): Round {
  if (!getPlanType(campaign.plan).hasUpdates)
    throw new RequestError('refused', 'UpdateRefused', `campaign ${campaign.uid} does not train a model`)
  const round = campaign.rounds.get(number)
  if (round && !round.attempt.surveys) return round
  const newest = campaign.current?.number ?? 0
  if (number < newest)
    throw new RequestError('gone', 'RoundClosed', `round ${number} no longer accepts updates`)
  const detail = `round ${number} has not been opened; the newest is ${newest}`
  throw new RequestError('missing', 'UnknownRound', detail)
}

/** The update or sum already accepted for this target, if any. */
export function getAccepted({
  round,
  participant,
  offered,
  group,
}: UploadTarget): { readonly digest: string; readonly size: number } | undefined {
  if (group) return group.responses.update.get(participant)
  if (!offered) return round.updates.get(participant)
  return round.sums.get(sumKey(offered.tier, offered.offer))
}
