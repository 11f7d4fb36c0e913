// Makes updates count, in the round that placement.ts names. Whatever is said here is on the disk first, in one write for each update: that
// record is the acknowledgement.
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { RequestError } from '../errors.ts'
import { isLate, mayReopen, placeBrought } from '../placement.ts'
import type { ConflictRecord, UpdateRecord } from '../store/records.ts'

export function closed(campaign: Campaign, round: Round, detail: string): RequestError {
  return mayReopen(campaign, round)
    ? new RequestError('unavailable', 'RoundShort', `${detail} at the moment`)
    : new RequestError('gone', 'RoundClosed', detail)
}

/**
 * Makes an update count, if it still can. False when one of its node does: while its bytes were on the way, the sum of an edge
 * controller may have brought it.
 */
export async function acceptUpdate(
  campaign: Campaign,
  round: Round,
  update: Omit<UpdateRecord, 'countsIn'>,
): Promise<boolean> {
  return changing(campaign, update.participant, async () => {
    if (round.updates.has(update.participant)) return false
    const placing = placeBrought(campaign, round, update.participant)
    if ('refusal' in placing) throw closed(campaign, round, placing.refusal)
    const record = { ...update, countsIn: placing.round }
    await round.addUpdate(record)
    campaign.counted.add(round.number, record)
    return true
  })
}

/** Remembers, once a node, that it came too late for this round, so that the status can tell. */
export async function noteDropped(
  campaign: Campaign,
  round: Round,
  ...participants: readonly string[]
): Promise<void> {
  const isNew = (participant: string): boolean =>
    !round.dropped.has(participant) && isLate(campaign, round, participant)
  // One after another, so that a large zone does not hold up everybody else.
  for (const participant of participants.filter(isNew)) {
    await changing(campaign, participant, async () => {
      if (!isNew(participant)) return false
      await round.addDropped({ participant })
      return true
    })
  }
}

/**
 * The same when the edge controller of the node says so, which ends its part of a round earlier. Until the round is over here the update
 * may come another way: it is told of while it does not count.
 */
export async function noteDroppedBelow(campaign: Campaign, round: Round, participant: string): Promise<void> {
  await changing(campaign, participant, async () => {
    if (!round.wasAsked(participant) || round.updates.has(participant)) return false
    if (round.dropped.has(participant)) return false
    await round.addDropped({ participant })
    return true
  })
}

/** Remembers, once a node, that it sent other bytes than those that count, so that people are told. */
export async function noteConflict(
  campaign: Campaign,
  round: Round,
  conflict: ConflictRecord,
): Promise<void> {
  await changing(campaign, conflict.participant, async () => {
    if (round.conflicts.has(conflict.participant)) return false
    await round.addConflict(conflict)
    return true
  })
}

/** @param change says whether it changed anything */
async function changing(campaign: Campaign, node: string, change: () => Promise<boolean>): Promise<boolean> {
  const isNew = await campaign.lockedFor(node, change)
  if (isNew) campaign.changedFor(node)
  return isNew
}
