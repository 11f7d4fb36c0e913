// Validates and records what pods send for secure aggregation. A message for a step that is over is ignored, because
// messages and assignments cross. The first response to a step is final.
import type { z } from 'zod'
import { CRYPTOGRAPHY, type WithCryptography } from '#federation/privacy/masking/cryptography.ts'
import { type Member, MemberKeys, type Share, Shares } from '#federation/privacy/masking/messages.ts'
import type { MaskReady, MaskShares, ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import { digestTraining } from '#federation/wire/training-digest.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { describeTraining } from '../campaign/training-settings.ts'
import type { StoredGroup } from '../store/groups.ts'
import { findMaskedRound, getCertificate, mayJoin } from './tasks.ts'

export type MaskMessage = Extract<
  NonNullable<ParticipantMessage['kind']>,
  { $case: 'maskReady' | 'maskShares' | 'maskUnmasking' }
>

interface Sender extends WithCryptography {
  readonly campaign: Campaign
  readonly node: string
  /** The identity of the stream in the node's presence record. */
  readonly stream: unknown
  readonly nowMs: number
}

/** Returns the problem if the message is invalid. The text never quotes a share. */
export async function recordMaskMessage(sender: Sender, message: MaskMessage): Promise<string | undefined> {
  const { campaign, node } = sender
  const problem = await campaign.lockedFor(node, async () => {
    const round = findMaskedRound(campaign)
    if (round?.number !== message.value.round) return undefined
    if (message.$case === 'maskReady') return recordReady(sender, round, message.value)
    return recordShares(round, node, message.$case === 'maskShares' ? 'shares' : 'unmasking', message.value)
  })
  campaign.changedFor(node)
  return problem
}

function recordReady(sender: Sender, round: Round, offer: MaskReady): string | undefined {
  const { campaign, node, stream, nowMs } = sender
  const { groups } = round
  const isCurrent = campaign.presence.get(node).stream === stream
  if (!isCurrent || !mayJoin(campaign, round, node) || offer.serial !== groups.listLeft(node).length) return
  const keys = MemberKeys.safeParse(offer.keys)
  if (!keys.success) return describeIssue('keys', keys.error)
  const member = { node, certificate: getCertificate(campaign, node) ?? '', keys: keys.data }
  const problem = validateOffer(sender, round, member, offer.parameters)
  if (problem !== undefined) return problem
  groups.ready.set(node, { member, stream, sinceMs: groups.ready.get(node)?.sinceMs ?? nowMs })
  if (!groups.trainedMs.has(node)) groups.trainedMs.set(node, nowMs)
  return undefined
}

/** The other members check the same. Without this, one bad offer would make all of them fail. */
function validateOffer(sender: Sender, round: Round, member: Member, parameters: string) {
  const { campaign, cryptography = CRYPTOGRAPHY } = sender
  const { digest } = round.attempt.base
  if (parameters !== digest)
    return `training started from parameters ${parameters.slice(0, 71)}; the round starts from ${digest}`
  const { uid, start } = campaign
  const training = start ? digestTraining(describeTraining(campaign, round, start, member.node)) : ''
  if (!cryptography.hasSignedKeys({ campaign: uid, round: round.number, training }, member))
    return `the keys are unusable, or not signed for round ${round.number} and its training settings by the key in the node's certificate`
  const { exchangeKey, maskKey, seedDigest } = member.keys
  const isReplayed = round.groups
    .listLeft(member.node)
    .flatMap(({ record }) => record.group.members.filter(({ node }) => node === member.node))
    .some(
      ({ keys }) =>
        keys.exchangeKey === exchangeKey || keys.maskKey === maskKey || keys.seedDigest === seedDigest,
    )
  return isReplayed ? 'the keys were already used in another group; each group needs new ones' : undefined
}

async function recordShares(
  { groups }: Round,
  node: string,
  step: 'shares' | 'unmasking',
  message: MaskShares,
): Promise<string | undefined> {
  const group = groups.find(node)
  if (group?.id !== message.group || group.responses[step].has(node)) return undefined
  if (group.record.state !== (step === 'shares' ? 'Sharing' : 'Unmasking')) return undefined
  const shares = Shares.safeParse(message.shares)
  if (!shares.success) return describeIssue('shares', shares.error)
  const problem = validateNames(group, node, shares.data)
  if (problem === undefined) await group.addResponse(step, node, { shares: shares.data })
  return problem
}

function validateNames({ record, nodes }: StoredGroup, node: string, shares: readonly Share[]) {
  const expected = record.sharers ?? nodes.filter((other) => other !== node)
  const named = new Set(shares.map((share) => share.node))
  if (named.size < shares.length || !named.isSubsetOf(new Set(expected)))
    return 'shares: a node is named twice, or is not one of the members that this step is about'
  // When unmasking, a member omits the shares that it could not decrypt.
  if (record.state === 'Sharing' && named.size < expected.length)
    return `shares: has ${named.size} entries; expected one for each of the ${expected.length} other members`
  return undefined
}

function describeIssue(field: string, { issues: [issue] }: z.ZodError): string {
  return `${[field, ...(issue?.path ?? [])].join('.')}: ${issue?.message ?? 'invalid'}`
}
