// Turns the revealed shares and masked updates of a group into a sum, whose members then all count at once.
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CRYPTOGRAPHY, type WithCryptography } from '#federation/privacy/masking/cryptography.ts'
import { getThreshold } from '#federation/privacy/masking/group.ts'
import { getMaskEncoding } from '#federation/privacy/masking/integers.ts'
import type { Mask } from '#federation/privacy/masking/masks.ts'
import type { WallClock } from '#util/clock.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { makeDirectory, temporaryPath } from '#util/files/records.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { getMaskedBytes } from '../campaign/codec.ts'
import type { Round } from '../campaign/round.ts'
import { sumKey } from '../campaign/sum-members.ts'
import { updateFilePath } from '../campaign/update-files.ts'
import { IntegerOverflowError, SUM_OVERFLOW } from '../merging/integer-sum.ts'
import { getProtection } from '../plan/protection.ts'
import type { GroupRecord, StoredGroup } from '../store/groups.ts'
import type { SumRecord } from '../store/records.ts'
import { runSum } from './sum-thread.ts'
import { type GroupSum, type SumJob, WRAPPED } from './sum.ts'

export interface GroupInRound {
  readonly campaign: Campaign
  readonly round: Round
  readonly group: StoredGroup
}

export interface UnmaskContext extends WithCryptography {
  readonly clock: WallClock
  /** The program's entry file, from which threads start. Without it, the main thread computes every sum. */
  readonly threadEntry?: URL | undefined
}

export type GroupEnd = Pick<GroupRecord, 'state' | 'problem' | 'clampedValues'>

/** Takes the place of a zone's name in the sum's record. A campaign with secure aggregation has no zones. */
const TIER = 'groups'

/** Whether there are enough revealed shares, and more than at the last try. */
export function mayUnmask({ record, responses, triedResponses }: StoredGroup): boolean {
  const needed = Math.max(getThreshold(record.group.members.length), triedResponses + 1)
  return record.state === 'Unmasking' && responses.unmasking.size >= needed
}

/** Returns how the group ends, or undefined if it needs more shares. Must be repeated until that end is persisted. */
export async function unmaskGroup(
  target: GroupInRound,
  context: UnmaskContext,
): Promise<GroupEnd | undefined> {
  const { group } = target
  const { sharers = [], survivors = [] } = group.record
  const answers = [...group.responses.unmasking.values()].map(({ shares }) => shares)
  const { recoverMasks } = context.cryptography ?? CRYPTOGRAPHY
  const masks = await recoverMasks({ group: group.record.group, sharers, survivors }, answers)
  if (masks) return addSum(target, masks, context)
  group.triedResponses = answers.length
  if (answers.length < survivors.length) return undefined
  return { state: 'NotOpened', problem: 'all members responded, but some of their shares are wrong' }
}

async function addSum(
  target: GroupInRound,
  masks: readonly Mask[],
  { clock, threadEntry }: UnmaskContext,
): Promise<GroupEnd> {
  const { campaign, round, group } = target
  const directory = round.offerDirectory(sumKey(TIER, toDigest(group)))
  await makeDirectory(directory)
  const temporary = temporaryPath(join(directory, 'sum'))
  try {
    const sum = await runSum(buildJob(target, masks, temporary), threadEntry, campaign.signal)
    if (sum === WRAPPED) await failOnOverflow(target)
    if (typeof sum === 'string') return { state: 'Rejected', problem: `the sum is implausible: ${sum}` }
    await campaign.locked(async () => {
      await round.addSum(buildRecord(target, sum, clock.now()))
      for (const node of group.nodes) {
        const update = round.updates.get(node)
        if (update) campaign.counted.add(round.number, update)
      }
    })
    // The record comes first, because a full disk evicts update files that have none. The round cannot commit before
    // the file is there: until the group has ended, every reconcile pass begins by summing again.
    await rename(temporary, updateFilePath(directory, sum.digest))
    await fsyncPath(directory)
    return { state: 'Summed', clampedValues: sum.clampedValues }
  } finally {
    await rm(temporary, { force: true })
  }
}

/** As without masks, the campaign fails, because the same nodes would overflow again. */
async function failOnOverflow({ campaign, round }: GroupInRound): Promise<void> {
  const { message } = new IntegerOverflowError(round.number)
  await campaign.locked(async () => campaign.saveFailure({ reason: SUM_OVERFLOW, message }))
  campaign.changed()
}

function buildJob({ campaign, round, group }: GroupInRound, masks: readonly Mask[], target: string): SumJob {
  return {
    paths: group.nodes.map((node) => updateFilePath(group.memberDirectory(node), getDigest(group, node))),
    masks,
    encoding: getMaskEncoding(getProtection(campaign.plan)),
    length: getMaskedBytes(round.attempt) / Float32Array.BYTES_PER_ELEMENT,
    target,
  }
}

function buildRecord({ round, group }: GroupInRound, sum: GroupSum, acceptedMs: number): SumRecord {
  const { weight, digest, norm } = sum
  const { nodes, record } = group
  const members = nodes.map((node, index) => ({
    node,
    digest: getDigest(group, node),
    // Only the total weight is known. Spreading it evenly keeps every sum over a round's updates right.
    samples: Math.floor((weight + index) / nodes.length),
    steps: 1,
    loss: 0,
    seconds: record.seconds?.[node],
  }))
  const file = { digest, size: getMaskedBytes(round.attempt), acceptedMs }
  const clipped = round.attempt.clippingNorm !== undefined && { norm }
  return { tier: TIER, epoch: 0, offer: toDigest(group), members, weight, ...file, ...clipped }
}

function toDigest({ id }: StoredGroup): string {
  return `sha256:${id}`
}

function getDigest({ id, responses }: StoredGroup, node: string): string {
  const update = responses.update.get(node)
  if (!update) throw new Error(`group ${id} has no masked update of its survivor ${node}`)
  return update.digest
}
