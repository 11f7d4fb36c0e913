// The persisted delivery state of one sum, in its own directory:
//   outgoing/offer.json         the members that the hub agreed to; the sum is fixed from then on
//   outgoing/sum.json, blobs/   the sum, until its outcome is final
//   outgoing/delivered.json     the outcome
import { rm } from 'node:fs/promises'
import { join } from 'node:path'

import * as z from 'zod'

import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { MemberRecord } from '#federation/coordinator/store/records.ts'
import { listDirectory, readRecord, removeTree, writeRecord } from '#util/files/records.ts'

const Offer = z.object({ members: z.array(MemberRecord), digest: z.string() })
export type Offer = z.infer<typeof Offer>
const Sum = z.object({ digest: z.string(), size: z.number() })
export type Sum = z.infer<typeof Sum>
const Delivered = z.object({
  /** The controller itself sets `diverged` and `overflowed` when it cannot compute a sum of floats or of integers. */
  outcome: z.enum(['accepted', 'nothing', 'late', 'refused', 'settled', 'diverged', 'overflowed']),
  detail: z.string(),
  /** The round's attempt number at the time of the outcome. */
  attempt: z.number(),
})
export type Delivered = z.infer<typeof Delivered>

/** Whether the sum and its updates can be deleted. A late or rejected sum may be needed if the round is reopened. */
export function isFinal({ outcome }: Pick<Delivered, 'outcome'>): boolean {
  return outcome !== 'late' && outcome !== 'refused'
}

export class OutgoingSum {
  readonly #dir: string

  /** `dir` must not be shared with another sum. */
  constructor(dir: string) {
    this.#dir = dir
  }

  async readOffer(): Promise<Offer | undefined> {
    return await readRecord(join(this.#dir, 'offer.json'), Offer)
  }

  async saveOffer(offer: Offer): Promise<void> {
    await writeRecord(join(this.#dir, 'offer.json'), offer)
  }

  async readSum(): Promise<Sum | undefined> {
    return await readRecord(join(this.#dir, 'sum.json'), Sum)
  }

  async saveSum(sum: Sum): Promise<void> {
    await writeRecord(join(this.#dir, 'sum.json'), sum)
  }

  async readDelivered(): Promise<Delivered | undefined> {
    return await readRecord(join(this.#dir, 'delivered.json'), Delivered)
  }

  async saveDelivered(delivered: Delivered): Promise<void> {
    await writeRecord(join(this.#dir, 'delivered.json'), delivered)
  }

  async openStore(): Promise<BlobStore> {
    const store = new BlobStore(this.#dir)
    await store.open()
    return store
  }

  /** Deletes all state after the hub rejects the offer, so that delivery restarts with a new offer. */
  async withdraw(): Promise<void> {
    await removeTree(this.#dir)
  }

  /** Deletes everything except delivered.json. */
  async dropBytes(): Promise<void> {
    for (const name of await listDirectory(this.#dir)) {
      if (name !== 'delivered.json') await rm(join(this.#dir, name), { recursive: true, force: true })
    }
  }
}
