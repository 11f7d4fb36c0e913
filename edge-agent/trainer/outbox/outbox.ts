// Persists the newest finished update, so that a restarted pod uploads it instead of training again.
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

import * as z from 'zod'

import { computeFileDigest } from '#util/digest.ts'
import { writeDurably } from '#util/files/durable.ts'
import { tryReadRecord } from '#util/files/records.ts'

import { StateVector } from './client-state.ts'

const RECORD = 'update.json'

/** The previous release rejects unknown fields, so a new one would lose the update after a rollback. */
export const FinishedUpdate = z.strictObject({
  round: z.int().min(1),
  /** Digest of the parameters that the update was trained from. */
  parameters: z.string(),
  /** Identifies the campaign and assignment that the update belongs to. */
  key: z.string(),
  /** Only with secure aggregation: `digestTraining` of the assignment that the update was trained for. */
  training: z.string().optional(),
  /** The update's file name in the outbox directory. */
  file: z.string().regex(/^[0-9a-z.-]+$/),
  digest: z.string(),
  size: z.int().min(0),
  samples: z.int().min(1),
  steps: z.int().min(1),
  loss: z.number(),
  initialLoss: z.number().optional(),
  /** The state vectors to commit once the update is accepted. */
  state: z.array(StateVector).max(16),
})
export type FinishedUpdate = z.infer<typeof FinishedUpdate>

export class Outbox {
  readonly folder: string
  #newestRound: number | undefined

  constructor(folder: string) {
    this.folder = folder
  }

  async open(): Promise<void> {
    await mkdir(this.folder, { recursive: true })
    this.#newestRound = (await this.newest())?.round
  }

  get newestRound(): number | undefined {
    return this.#newestRound
  }

  /** Returns the finished update for this key, if it exists and matches its digest. */
  async find(key: string): Promise<FinishedUpdate | undefined> {
    const record = await this.newest()
    if (record?.key !== key) return undefined
    const digest = await computeFileDigest(this.path(record)).catch(() => undefined)
    return digest === record.digest ? record : undefined
  }

  /** Records the update and deletes older ones. The update's file must already be written durably. */
  async put(update: FinishedUpdate): Promise<void> {
    await writeDurably(join(this.folder, RECORD), JSON.stringify(update))
    this.#newestRound = update.round
    await this.#removeOthers(update.file)
  }

  path(update: FinishedUpdate): string {
    return join(this.folder, update.file)
  }

  /** Returns the newest update's record without checking its key or verifying its file. */
  async newest(): Promise<FinishedUpdate | undefined> {
    return await tryReadRecord(join(this.folder, RECORD), FinishedUpdate)
  }

  async #removeOthers(kept: string): Promise<void> {
    for (const name of await readdir(this.folder)) {
      if (name !== kept && name !== RECORD) await rm(join(this.folder, name), { force: true })
    }
  }
}
