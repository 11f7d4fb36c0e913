// Stores updates of earlier rounds until the hub has settled (finalized) their round. If the edge controller that
// accepted an update is lost, the same bytes can be resent without retraining.
import { link, mkdir, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { SerialQueue } from '#util/serial-queue.ts'
import { computeFileDigest } from '#util/digest.ts'
import { writeDurably } from '#util/files/durable.ts'
import { tryReadRecord } from '#util/files/records.ts'

import { FinishedUpdate } from './outbox.ts'

/** Bounds disk usage if rounds are never finalized. */
const MAX_UPDATES = 8
const RECORD_NAME = /^(\d{1,9})\.json$/

export interface StoredUpdate {
  readonly update: FinishedUpdate
  readonly path: string
}

export class UnsettledUpdates {
  readonly #dir: string
  #settledRound = 0
  #rounds: readonly number[] = []
  readonly #changes = new SerialQueue()

  constructor(dir: string) {
    this.#dir = dir
  }

  async open(): Promise<void> {
    await this.#change(async () => {
      await mkdir(this.#dir, { recursive: true })
    })
  }

  /** The rounds with a stored update, ascending. */
  get rounds(): readonly number[] {
    return this.#rounds
  }

  /** Returns the round's stored update if it is intact. If `parameters` is given, the update's base must match. */
  async find(round: number, parameters?: string): Promise<StoredUpdate | undefined> {
    const update = await this.#read(round)
    if (!update) return undefined
    if (parameters !== undefined && update.parameters !== parameters) return undefined
    const path = this.#path(round)
    const digest = await computeFileDigest(path).catch(() => undefined)
    return digest === update.digest ? { update, path } : undefined
  }

  /** Whether this round's update may still be needed, because the hub has not finalized the round. */
  isUnsettled(round: number): boolean {
    return round > this.#settledRound
  }

  /** Idempotent. Call before the outbox replaces this update. */
  async store({ update, path }: StoredUpdate): Promise<void> {
    await this.#change(async () => {
      const { round } = update
      if (!this.isUnsettled(round)) return
      // The existing copy may be the last copy of the update, so replace it atomically.
      const copy = `${this.#path(round)}.new`
      await rm(copy, { force: true })
      await link(path, copy)
      await rename(copy, this.#path(round))
      // If both names link to the same file, rename() does nothing and leaves the temporary name behind.
      await rm(copy, { force: true })
      await writeDurably(join(this.#dir, `${round}.json`), JSON.stringify(update))
      const kept = await this.#listRounds()
      for (const old of kept.slice(0, Math.max(0, kept.length - MAX_UPDATES))) await this.#drop(old)
    })
  }

  /** Deletes the updates of rounds up to and including this one. */
  async settle(settledRound: number): Promise<void> {
    if (settledRound <= this.#settledRound) return
    this.#settledRound = settledRound
    await this.#change(async () => {
      for (const round of await this.#listRounds()) if (round <= settledRound) await this.#drop(round)
    })
  }

  async #drop(round: number): Promise<void> {
    await rm(join(this.#dir, `${round}.json`), { force: true })
    await rm(this.#path(round), { force: true })
  }

  #path(round: number): string {
    return join(this.#dir, `${round}.update`)
  }

  async #listRounds(): Promise<number[]> {
    const names = await readdir(this.#dir)
    return names
      .flatMap((name) => RECORD_NAME.exec(name)?.[1] ?? [])
      .map(Number)
      .sort((a, b) => a - b)
  }

  async #read(round: number): Promise<FinishedUpdate | undefined> {
    return await tryReadRecord(join(this.#dir, `${round}.json`), FinishedUpdate)
  }

  async #change(change: () => Promise<void>): Promise<void> {
    await this.#changes.run(async () => {
      await change()
      this.#rounds = await this.#listRounds()
    })
  }
}
