// Reads from a round everything that `decideMasking` needs.
import { getThreshold } from '#federation/privacy/masking/group.ts'
import { MAX_GROUP_MEMBERS } from '#federation/privacy/settings.ts'
import { type Campaign, RECONNECT_GRACE_MS } from '../campaign/campaign.ts'
import { listReady, listUngrouped } from '../campaign/grouped-nodes.ts'
import { getOfflineMs } from '../campaign/offline-nodes.ts'
import type { Round } from '../campaign/round.ts'
import type { StoredGroup } from '../store/groups.ts'
import type { AwaitedNode, GroupFacts, MaskingFacts } from './decide.ts'

export function getMaskingFacts(
  campaign: Campaign,
  round: Round,
  given: Pick<MaskingFacts, 'minMembers' | 'availableMs'>,
): MaskingFacts {
  const { minimumUpdates, enoughUpdates, openedMs, deadlineMs, pausedForMs = 0 } = round.attempt
  const groups = round.groups.all()
  const secured = groups.filter(({ record }) => record.state === 'Unmasking' || record.state === 'Summed')
  const ready = listReady(campaign, round).map(({ member, sinceMs }) => ({ node: member.node, sinceMs }))
  return {
    ...given,
    maxMembers: MAX_GROUP_MEMBERS,
    keepsGroups: round.attempt.sumLength !== undefined,
    minimumUpdates,
    enoughUpdates,
    secured: secured.reduce((sum, { nodes }) => sum + nodes.length, 0),
    groups: groups.flatMap((group) => getGroupFacts(campaign, round, group) ?? []),
    ready,
    awaited: listAwaited(campaign, round, new Set(ready.map(({ node }) => node))),
    // Use the deadline that the attempt recorded, because the user may have changed the plan's deadline since.
    attemptMs: deadlineMs - openedMs - pausedForMs,
    deadlineMs: campaign.getDeadline(round),
    graceMs: RECONNECT_GRACE_MS,
  }
}

function getGroupFacts(campaign: Campaign, round: Round, group: StoredGroup): GroupFacts | undefined {
  const { presence } = campaign
  const { state, changedMs, group: listed } = group.record
  if (state !== 'Sharing' && state !== 'Sending') return undefined
  const responses = group.responses[state === 'Sharing' ? 'shares' : 'update']
  const members = group.nodes.map((node) => ({
    node,
    hasResponded: responses.has(node),
    hasFailed: round.getFailure(node) !== undefined,
    isConnected: presence.isConnected(node),
    lastSeenMs: presence.get(node).lastSeenMs,
    offlineMs: getOfflineMs(campaign, round, node),
    receivedMs: group.receivedMs.get(node) ?? 0,
  }))
  return { id: group.id, state, threshold: getThreshold(listed.members.length), sinceMs: changedMs, members }
}

function listAwaited(campaign: Campaign, round: Round, ready: ReadonlySet<string>): AwaitedNode[] {
  const { probing, openedMs } = round.attempt
  const probes = new Set(probing?.nodes)
  return listUngrouped(campaign, round)
    .filter((node) => !ready.has(node))
    .map((node) => ({
      releasedMs: round.groups.listLeft(node).at(-1)?.record.changedMs,
      untilMs: Math.min(
        probing && probes.has(node) ? openedMs + probing.waitSeconds * 1000 : Infinity,
        getOfflineMs(campaign, round, node),
      ),
    }))
}
