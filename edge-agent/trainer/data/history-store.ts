// Keeps a model's History on the node. Unlike a campaign's directory, it outlives the campaign.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import * as z from 'zod'

import { addToHistory, applyHistory, type History, joinNumbers, NO_HISTORY } from '#datasets/history.ts'
import type { Division, SplitIndices } from '#datasets/sample-set.ts'
import { NO_RECORD } from '#federation/wire/reports/released-messages.ts'
import { readArrayFile, toFloat64s, writeArrayFile } from '#lib/files/array-file.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'

import { DirectoryLock } from '../../state-dir/lock.ts'

const FILE = 'history.index'
const Header = z.object({
  ranges: z.int().min(0),
  /** The retraining that began the record, which therefore lacks the campaigns before it. */
  begunBy: z.string().optional(),
})
type Stored = History & Pick<z.infer<typeof Header>, 'begunBy'>

const [LOCK_ATTEMPTS, LOCK_PAUSE_MS] = [600, 100]

const MISSING = `${NO_RECORD}, so if it took part in them, this retraining may score some of those samples`
/** A random draw among the new samples varies, so only a larger loss than this is noted. */
const MIN_DRAWN_SHARE = 0.8

export interface HistoryPlace {
  readonly dir: string
  /** The UID of the campaign that uses the record. */
  readonly campaign: string
}

export class HistoryStore {
  /** For the data report of the last split. */
  notes: readonly string[] = []
  readonly #dir: string
  readonly #campaign: string

  constructor({ dir, campaign }: HistoryPlace) {
    this.#dir = dir
    this.#campaign = campaign
  }

  /** Records the split before anything trains on it. A retraining's split first loses what was trained on. */
  async apply(division: Division, retrains: boolean): Promise<SplitIndices> {
    const { identity } = division
    if (!identity || division.training.length === 0) return division
    // Campaigns of one model can run at once. A directory that cannot be locked cannot be written either.
    const lock = await this.#lock().catch(() => undefined)
    try {
      const history: Stored = (await this.#read()) ?? {
        ...NO_HISTORY,
        ...(retrains && { begunBy: this.#campaign }),
      }
      const isMissing = history.begunBy === this.#campaign
      // Without a record, nobody knows how earlier campaigns drew, so later ones must score only new samples.
      const isUnknown = isMissing && identity.isDrawn === true
      const split = { ...division, ...(retrains && !isUnknown && applyHistory(history, division, identity)) }
      const trained = isUnknown ? { ...split, training: sequentialIndices(identity.count) } : split
      const next = addToHistory(history, trained, identity)
      this.notes = [
        ...(isMissing && split.heldOut.length > 0 ? [MISSING] : describeLoss(division, split)),
        ...(next === history ? [] : await this.#write({ ...history, ...next })),
      ]
      return split
    } finally {
      lock?.release()
    }
  }

  async #lock(): Promise<DirectoryLock | undefined> {
    for (let attempt = 0; attempt < LOCK_ATTEMPTS; attempt++) {
      const lock = DirectoryLock.tryAcquire(this.#dir, Date.now)
      if (lock) return lock
      await sleep(LOCK_PAUSE_MS)
    }
    return undefined
  }

  async #read(): Promise<Stored | undefined> {
    const stored = await readArrayFile(join(this.#dir, FILE))
    const header = Header.safeParse(stored?.header).data
    if (!header) return undefined
    const values = toFloat64s(stored?.bytes)
    return { ...header, ranges: values.subarray(0, header.ranges), keys: values.subarray(header.ranges) }
  }

  /** Returns a note if it fails, because training can go on. */
  async #write({ ranges, keys, begunBy }: Stored): Promise<string[]> {
    try {
      await writeArrayFile(
        join(this.#dir, FILE),
        { ranges: ranges.length, begunBy },
        ranges.length === 0 ? keys : joinNumbers(ranges, keys),
      )
      return []
    } catch (error) {
      return [
        `the node cannot record which samples it trains on (${(error as NodeJS.ErrnoException).code ?? 'unknown error'}), so a later retraining may score them; check its disk`,
      ]
    }
  }
}

function describeLoss(
  { heldOut: { length: wanted }, identity }: Division,
  { heldOut: { length } }: SplitIndices,
): string[] {
  if (length >= wanted * (identity?.isDrawn ? MIN_DRAWN_SHARE : 1)) return []
  const remedy = length > 0 ? '' : '; add rows, and give the data set a time column if its rows repeat'
  return [
    `this retraining scores ${length} samples instead of ${wanted}, because earlier campaigns may have trained on the others${remedy}`,
  ]
}
