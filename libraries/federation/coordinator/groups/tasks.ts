// Computes a pod's next step of secure aggregation, as a pure function of the campaign.
import type { Share } from '#federation/privacy/masking/messages.ts'
import type { Assignment, MaskTask } from '#federation/wire/generated/tributary.ts'
import { memoize } from '#util/memoize.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import type { CheckedCampaignPlan } from '../plan/plan.ts'
import { getPlannedMasking } from '../plan/protection.ts'
import type { StoredGroup } from '../store/groups.ts'

/** The round whose groups take responses. They do so during a pause and between attempts, too. */
export function findMaskedRound({ plan, current, failure }: Campaign): Round | undefined {
  const isMasked = getPlannedMasking(plan) !== undefined
  return isMasked && !plan.finished && !failure && !current?.commit ? current : undefined
}

export function assignMasking(campaign: Campaign, node: string): Pick<Assignment, 'masking'> {
  const round = findMaskedRound(campaign)
  if (!round) return {}
  const group = round.groups.find(node)
  const task = { round: round.number, serial: round.groups.listLeft(node).length }
  if (!group) return mayJoin(campaign, round, node) ? { masking: task } : {}
  const step = getStep(group, node)
  return step ? { masking: { ...task, ...step } } : {}
}

export function mayJoin(campaign: Campaign, round: Round, node: string): boolean {
  if (!round.wasAsked(node) || round.getFailure(node) || round.groups.find(node)) return false
  return getCertificate(campaign, node) !== undefined
}

export function getCertificate({ plan }: Campaign, node: string): string | undefined {
  return indexCertificates(plan).get(node)
}

const indexCertificates = memoize(
  ({ participants }: CheckedCampaignPlan) =>
    new Map(participants.map(({ node, certificate }) => [node, certificate])),
)

function getStep(stored: StoredGroup, node: string): Omit<MaskTask, 'round' | 'serial'> | undefined {
  const { state, group, survivors = [] } = stored.record
  const { shares, update, unmasking } = stored.responses
  if (state === 'Sharing' && !shares.has(node)) return { group }
  if (state === 'Sending' && !update.has(node)) return { group, shares: getInbox(stored, node) }
  if (state === 'Unmasking' && !unmasking.has(node))
    return { group, shares: getInbox(stored, node), survivors: { nodes: survivors } }
  return undefined
}

function getInbox({ record, responses }: StoredGroup, recipient: string): { shares: Share[] } {
  const shares = (record.sharers ?? []).flatMap((sender) => {
    const sealed = responses.shares.get(sender)?.shares.find(({ node }) => node === recipient)
    return sealed ? [{ node: sender, share: sealed.share }] : []
  })
  return { shares }
}
