// Accepts a node's update into the round that placement.ts chooses. The commit point is one durable write of the
// update's record. No acknowledgment is sent before that write.
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { RequestError } from '../errors.ts'
import { isLate, mayReopen, placeDirectUpload } from '../placement.ts'
import type { ConflictRecord, UpdateRecord } from '../store/records.ts'

export function roundClosedError(campaign: Campaign, round: Round, detail: string): RequestError {
  return mayReopen(campaign, round)
    ? new RequestError('unavailable', 'RoundShort', `${detail} at the moment`)
    : new RequestError('gone', 'RoundClosed', detail)
}

/** Throws if the update is too late. Returns false if the node already has an accepted update, e.g. in a sum. */
export async function acceptUpdate(
  campaign: Campaign,
  round: Round,
  update: Omit<UpdateRecord, 'countsIn'>,
): Promise<boolean> {
  return applyNodeChange(campaign, update.participant, async () => {
    if (round.updates.has(update.participant)) return false
    const placement = placeDirectUpload(campaign, round, update.participant)
    if ('refusal' in placement) throw roundClosedError(campaign, round, placement.refusal)
    const record = {
      ...update,
      countsIn: placement.round,
      ...measureTime(campaign, round, update.acceptedMs),
    }
    using _place = reservePlace(campaign, placement.round)
    await round.addUpdate(record)
    campaign.counted.add(round.number, record)
    return true
  })
}

/** A time that includes a restart of this process says nothing about the node. */
function measureTime({ plan, startedMs }: Campaign, { attempt }: Round, nowMs: number): { seconds?: number } {
  if (!plan.tracksNodes || startedMs > attempt.openedMs) return {}
  return { seconds: Math.max(0, nowMs - attempt.openedMs) / 1000 }
}

/** The number of updates whose records are being written, by the round in which they count. */
const reserved = new WeakMap<Round, number>()

/** Updates are accepted concurrently, so more than enough could arrive before the round closes. */
function reservePlace({ rounds, counted }: Campaign, number: number): Disposable | undefined {
  const round = rounds.get(number)
  const { enoughUpdates, probing } = round?.attempt ?? {}
  // While the round waits for a probe, further updates cost no time.
  if (!round || enoughUpdates === undefined || probing || !round.isCollecting()) return undefined
  const count = (change: number): void => void reserved.set(round, (reserved.get(round) ?? 0) + change)
  if (counted.get(number).size + (reserved.get(round) ?? 0) >= enoughUpdates)
    throw new RequestError('gone', 'RoundClosed', `round ${number} has enough updates`)
  count(1)
  return { [Symbol.dispose]: () => count(-1) }
}

/** Records once per node that the node's update was too late for this round. The status shows these nodes. */
export async function recordLateUpdates(
  campaign: Campaign,
  round: Round,
  ...participants: readonly string[]
): Promise<void> {
  const isNew = (participant: string): boolean =>
    !round.dropped.has(participant) && isLate(campaign, round, participant)
  // Handle the nodes one at a time, so that a large zone does not block other nodes.
  for (const participant of participants.filter(isNew)) {
    await applyNodeChange(campaign, participant, async () => {
      if (!isNew(participant)) return false
      await round.addDropped({ participant })
      return true
    })
  }
}

/** Records that an update missed the zone's deadline. The update may still reach the hub by another route. */
export async function recordZoneDrop(campaign: Campaign, round: Round, participant: string): Promise<void> {
  await applyNodeChange(campaign, participant, async () => {
    if (!round.wasAsked(participant) || round.updates.has(participant)) return false
    if (round.dropped.has(participant)) return false
    await round.addDropped({ participant })
    return true
  })
}

/** Records a conflict once per node: the node's new update differs from its accepted one. The status shows it. */
export async function saveConflict(
  campaign: Campaign,
  round: Round,
  conflict: ConflictRecord,
): Promise<void> {
  await applyNodeChange(campaign, conflict.participant, async () => {
    if (round.conflicts.has(conflict.participant)) return false
    await round.addConflict(conflict)
    return true
  })
}

/** @param change returns whether it changed anything */
async function applyNodeChange(
  campaign: Campaign,
  node: string,
  change: () => Promise<boolean>,
): Promise<boolean> {
  const isNew = await campaign.lockedFor(node, change)
  if (isNew) campaign.changedFor(node)
  return isNew
}
