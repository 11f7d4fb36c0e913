// With a Nodes guarantee, every merge with new noise costs privacy. A hub that was restored from a backup cannot know
// that it has merged a round before, so it asks the operator, who keeps the account. A permit names one round and one
// run of the hub. Nothing here is persisted, so that no backup holds a valid permit.
import { randomUUID } from 'node:crypto'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { readNoiseKey } from '#federation/coordinator/merging/noise-key.ts'
import type { PermitRequest } from '#federation/wire/generated/tributary.ts'
import { memoize } from '#util/memoize.ts'

interface Permits {
  readonly run: string
  /** Remembered, because the operator's next plan no longer names it. */
  granted?: number
  request?: PermitRequest
}

const getPermits = memoize((_campaign: Campaign): Permits => ({ run: randomUUID() }))

/** A merge whose noise key is durable repeats the same bits, so it is no new release. */
export async function mayMerge(campaign: Campaign, round: Round): Promise<boolean> {
  if (isPermitted(campaign, round.number) || (await readNoiseKey(round)) !== undefined) return true
  return request(campaign, round, true)
}

/** Closing releases the metric. After a restart, the operator first checks that it has not seen this round end. */
export function mayClose(campaign: Campaign, round: Round): boolean {
  return isPermitted(campaign, round.number) || request(campaign, round, false)
}

export function getAwaitedPermit(campaign: Campaign): PermitRequest | undefined {
  const { request } = getPermits(campaign)
  return request && !isPermitted(campaign, request.round) ? request : undefined
}

function isPermitted(campaign: Campaign, round: number): boolean {
  const { permit } = campaign.plan
  const permits = getPermits(campaign)
  if (permit?.run === permits.run) permits.granted = permit.round
  return !permit || permits.granted === round
}

function request(campaign: Campaign, round: Round, drawsNoise: boolean): false {
  const permits = getPermits(campaign)
  if (permits.request?.round === round.number) return false
  permits.request = { run: permits.run, round: round.number, drawsNoise }
  campaign.changed()
  return false
}
