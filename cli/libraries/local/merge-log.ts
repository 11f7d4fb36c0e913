// Records in which rounds each node's updates were merged. The hub itself retains only the newest rounds.
import { readFileSync } from 'node:fs'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { sumBy } from '#util/sum.ts'

/** Limits the memory for the `starts` of a campaign. */
export const MAX_START_BYTES = 2 ** 30

/** What the nodes received for a round. Threads share the memory. */
export interface RoundStart {
  readonly parameters: Float32Array
  readonly serverControl: Float32Array | undefined
}

export interface LoggedCampaign {
  readonly campaign: Campaign
  /** The learning rate of each round. */
  readonly learningRates: Map<number, number>
  /** By node: the rounds that its merged updates were trained from, oldest first. */
  readonly rounds: Map<string, number[]>
  /** By round. Only with `personalization`, and only if all rounds fit. */
  starts: Map<number, RoundStart> | undefined
}

export class MergeLog {
  readonly #campaigns = new Map<string, LoggedCampaign>()
  readonly #blobs: BlobStore

  constructor(hubDir: string) {
    this.#blobs = new BlobStore(hubDir)
  }

  readonly add = (campaign: Campaign, { number, attempt, commit }: Round): void => {
    const logged: LoggedCampaign = this.get(campaign.uid) ?? {
      campaign,
      learningRates: new Map(),
      rounds: new Map(),
      starts: campaign.plan.training.personalization ? new Map() : undefined,
    }
    this.#campaigns.set(campaign.uid, logged)
    logged.learningRates.set(number, attempt.learningRate)
    if (logged.starts && !this.#keepStart(logged.starts, number, attempt)) logged.starts = undefined
    for (const { participant, trainedFrom = number } of commit?.updates ?? []) {
      logged.rounds.getOrInsert(participant, []).push(trainedFrom)
    }
  }

  get(uid = ''): LoggedCampaign | undefined {
    return this.#campaigns.get(uid)
  }

  /** Reads at once, because the hub soon deletes the blobs. A failure must not disturb the merge. */
  #keepStart(starts: Map<number, RoundStart>, round: number, { base, state }: Round['attempt']): boolean {
    const { control } = state
    if ((starts.size + 1) * sumBy([base, control], (blob) => blob?.size ?? 0) > MAX_START_BYTES) return false
    const read = ({ digest, size }: typeof base): Float32Array => {
      const shared = new SharedArrayBuffer(size)
      new Uint8Array(shared).set(readFileSync(this.#blobs.path(digest)))
      return new Float32Array(shared)
    }
    try {
      starts.set(round, { parameters: read(base), serverControl: control && read(control) })
      return true
    } catch {
      return false
    }
  }
}
