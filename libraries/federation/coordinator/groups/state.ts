// Describes a round's groups for the operator. Nothing here depends on a node's data, except `clampedValues`.
import { getThreshold } from '#federation/privacy/masking/group.ts'
import { MAX_GROUP_MEMBERS } from '#federation/privacy/settings.ts'
import type { MaskingState } from '#federation/wire/generated/tributary.ts'
import { formatList } from '#util/text/shorten.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { listReady, listUngrouped } from '../campaign/grouped-nodes.ts'
import type { Round } from '../campaign/round.ts'
import { getPlannedMasking } from '../plan/protection.ts'
import type { StoredGroup } from '../store/groups.ts'
import { countSeats } from './decide.ts'
import { getCertificate } from './tasks.ts'

const MAX_GROUPS = 32
const MAX_NAMES = 3

export function describeMasking(campaign: Campaign, round: Round): MaskingState | undefined {
  const settings = getPlannedMasking(campaign.plan)
  if (!settings) return undefined
  const all = round.groups.all()
  const groups = all.slice(-MAX_GROUPS).map(({ record: { state, group, clampedValues }, nodes }) => ({
    state,
    members: group.members.length,
    counted: state === 'Summed' ? nodes.length : 0,
    clampedValues,
  }))
  if (round.commit) return { groups, ready: 0, message: '', openMembers: [] }
  const shown = [
    all.find(({ isOpen }) => isOpen),
    all.find(({ record }) => record.survivors && record.problem),
  ]
  const parts = [
    ...shown.flatMap((group) => (group ? [describeGroup(group)] : [])),
    ...describeUngrouped(campaign, round, settings.minMembers),
  ]
  const openMembers = all.flatMap(({ isOpen, nodes }) => (isOpen ? nodes : []))
  return { groups, ready: listReady(campaign, round).length, message: parts.join('; '), openMembers }
}

function describeGroup({ record: { state, group, problem }, responses, nodes }: StoredGroup): string {
  const subject = `a group of ${group.members.length}`
  const listMissing = (from: ReadonlyMap<string, unknown>) =>
    formatList(
      nodes.filter((node) => !from.has(node)),
      MAX_NAMES,
    )
  if (state === 'Sharing') return `${subject} is waiting for the shares of ${listMissing(responses.shares)}`
  if (state === 'Sending') {
    return responses.update.size < nodes.length
      ? `${subject} is waiting for the masked updates of ${listMissing(responses.update)}`
      : `${subject} has sent its masked updates, and unmasks once its members are connected and the round has enough`
  }
  if (state !== 'Unmasking') return `the updates of ${subject} are dropped: ${problem ?? ''}`
  const responded = responses.unmasking.size
  const threshold = getThreshold(group.members.length)
  const waiting = responded < nodes.length ? `, and is waiting for ${listMissing(responses.unmasking)}` : ''
  return `${subject} is unmasking: it has shares from ${responded} members, needs ${threshold} valid ones${waiting}`
}

function describeUngrouped(campaign: Campaign, round: Round, minMembers: number): string[] {
  const ungrouped = listUngrouped(campaign, round)
  if (ungrouped.length === 0) return []
  if (ungrouped.length < minMembers)
    return [
      `too few nodes are left for a group of ${minMembers} (minMembers): ${formatList(ungrouped, MAX_NAMES)}`,
    ]
  const ready = listReady(campaign, round).length
  const grouped = round.groups
    .all()
    .flatMap(({ record, nodes }) => (record.problem === undefined ? nodes : []))
  const needed = Math.max(minMembers, round.attempt.minimumUpdates - grouped.length)
  const seats = countSeats(ungrouped.length, { minMembers, maxMembers: MAX_GROUP_MEMBERS })
  if (seats < needed && needed <= ungrouped.length) {
    const sizes = `groups of ${minMembers} to ${MAX_GROUP_MEMBERS} can hold only ${seats} of the ${ungrouped.length} nodes`
    return [`${sizes}, and the round needs ${needed}: lower minUpdates or add nodes`]
  }
  const uncertified = ungrouped.filter((node) => getCertificate(campaign, node) === undefined)
  return [
    `${ready} of ${ungrouped.length} nodes are ready for a group, and at least ${needed} must be`,
    ...(uncertified.length > 0
      ? [`the operator has not yet certified the key of ${formatList(uncertified, MAX_NAMES)}`]
      : []),
  ]
}
