// Keeps a model's History on the node. Unlike a campaign's directory, it outlives the campaign.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import * as z from 'zod'

import {
  addToHistory,
  applyHistory,
  type History,
  joinNumbers,
  listUnseen,
  NO_HISTORY,
} from '#data-readers/history.ts'
import type { Division, SampleIdentity, SplitIndices } from '#data-readers/sample-set.ts'
import { NO_RECORD } from '#federation/wire/reports/released-messages.ts'
import { readArrayFile, toFloat64s, writeArrayFile } from '#util/files/array-file.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'

import { DirectoryLock } from '../../state-dir/lock.ts'

const TRAINED_FILE = 'history.index'
/** Has all samples that the node had when a retraining found no record. Any of them may be trained. */
const DOUBTFUL_FILE = 'doubtful.index'
const Header = z.object({ ranges: z.int().min(0) })
const LOCK_ATTEMPTS = 600
const LOCK_PAUSE_MS = 100
/** Doubtful samples are scored until the others are this share of the held-out ones, because a few would mislead too. */
const MIN_CERTAIN_SHARE = 0.25
/** A random draw among the new samples varies, so only a larger loss than this is noted. */
const MIN_DRAWN_SHARE = 0.8

const DOUBT = `${NO_RECORD}, so if it took part in them, this retraining may score some of those samples; that ends when enough rows are new`

export interface RecordedSplit extends SplitIndices {
  /** See listUnseen. Absent if that is all held-out samples. */
  readonly unseen?: Uint32Array | undefined
}

export class HistoryStore {
  /** For the data report of the last split. */
  notes: string[] = []
  readonly #dir: string

  constructor(dir: string) {
    this.#dir = dir
  }

  /** Records the split before anything trains on it. A retraining's split first loses what was trained on. */
  async apply(division: Division, retrains: boolean): Promise<RecordedSplit> {
    const { identity } = division
    if (!identity || division.training.length === 0) return division
    this.notes = []
    // Campaigns of one model can run at once. A directory that cannot be locked cannot be written either.
    const lock = await this.#lock().catch(() => undefined)
    try {
      const history = await this.#read(TRAINED_FILE)
      const split = retrains ? await this.#narrow(division, identity, history) : division
      const next = addToHistory(history ?? NO_HISTORY, split, identity)
      if (next !== history) await this.#write(TRAINED_FILE, next)
      return history && !retrains ? { ...split, unseen: listUnseen(history, split, identity) } : split
    } finally {
      lock?.release()
    }
  }

  async #narrow(
    plain: SplitIndices,
    identity: SampleIdentity,
    history: History | undefined,
  ): Promise<SplitIndices> {
    let split = { ...plain, ...applyHistory(history ?? NO_HISTORY, plain, identity) }
    let doubtful = await this.#read(DOUBTFUL_FILE)
    if (!history && !identity.keepsSides) {
      doubtful = addToHistory(NO_HISTORY, { ...plain, training: sequentialIndices(identity.count) }, identity)
      await this.#write(DOUBTFUL_FILE, doubtful)
    }
    const certain = doubtful ? applyHistory(doubtful, split, identity) : split
    if (certain.heldOut.length < MIN_CERTAIN_SHARE * split.heldOut.length) this.notes.push(DOUBT)
    else split = { ...split, ...certain }
    const wanted = plain.heldOut.length
    const scored = split.heldOut.length
    if (scored < wanted * (identity.isDrawn ? MIN_DRAWN_SHARE : 1))
      this.notes.push(describeLoss(scored, wanted))
    return split
  }

  async #lock(): Promise<DirectoryLock | undefined> {
    for (let attempt = 0; attempt < LOCK_ATTEMPTS; attempt++) {
      const lock = DirectoryLock.tryAcquire(this.#dir, Date.now)
      if (lock) return lock
      await sleep(LOCK_PAUSE_MS)
    }
    return undefined
  }

  async #read(name: string): Promise<History | undefined> {
    const stored = await readArrayFile(join(this.#dir, name))
    const header = Header.safeParse(stored?.header).data
    if (!header) return undefined
    const values = toFloat64s(stored?.bytes)
    return { ranges: values.subarray(0, header.ranges), keys: values.subarray(header.ranges) }
  }

  /** A failure is only a note, because training can go on. */
  async #write(name: string, { ranges, keys }: History): Promise<void> {
    const values = ranges.length === 0 ? keys : joinNumbers(ranges, keys)
    await writeArrayFile(join(this.#dir, name), { ranges: ranges.length }, values).catch((error: unknown) => {
      const { code = 'unknown error' } = error as NodeJS.ErrnoException
      const note = `the node cannot record which samples it trains on (${code}), so a later retraining may score them; check its disk`
      if (!this.notes.includes(note)) this.notes.push(note)
    })
  }
}

function describeLoss(scored: number, wanted: number): string {
  const remedy = scored > 0 ? '' : '; add rows, and give the data set a time column if its rows repeat'
  return `this retraining scores ${scored} samples instead of ${wanted}, because earlier campaigns may have trained on the others${remedy}`
}
