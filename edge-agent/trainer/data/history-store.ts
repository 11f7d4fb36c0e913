// Keeps a model's History on the node. Unlike a campaign's directory, it outlives the campaign.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import * as z from 'zod'

import { addToHistory, applyHistory, type History, joinNumbers, NO_HISTORY } from '#datasets/history.ts'
import type { Division, SplitIndices } from '#datasets/sample-set.ts'
import { NO_RECORD } from '#federation/wire/reports/released-messages.ts'
import { readArrayFile, toFloat64s, writeArrayFile } from '#lib/files/array-file.ts'

import { DirectoryLock } from '../../state-dir/lock.ts'

const FILE = 'history.index'
const Header = z.object({ ranges: z.int().min(0) })
const [LOCK_ATTEMPTS, LOCK_PAUSE_MS] = [600, 100]

export class HistoryStore {
  /** For the data report of the last split. */
  notes: readonly string[] = []
  readonly #dir: string
  /** Stays set after the first round has written a record, because earlier campaigns are still missing from it. */
  #wasMissing = false

  constructor(dir: string) {
    this.#dir = dir
  }

  /** Records the split before anything trains on it. A retraining's split first loses what was trained on. */
  async apply(division: Division, retrains: boolean): Promise<SplitIndices> {
    const { identity } = division
    if (!identity || division.training.length === 0) return division
    // Campaigns of one model can run at once. A directory that cannot be locked cannot be written either.
    const lock = await this.#lock().catch(() => undefined)
    try {
      const stored = await this.#read()
      this.#wasMissing ||= !stored
      const history = stored ?? NO_HISTORY
      const split = { ...division, ...(retrains && applyHistory(history, division, identity)) }
      const next = addToHistory(history, split, identity)
      this.notes = [
        ...(retrains && division.heldOut.length > 0 ? this.#describe(division, split) : []),
        ...(next === history ? [] : await this.#write(next)),
      ]
      return split
    } finally {
      lock?.release()
    }
  }

  #describe(division: Division, { training, heldOut }: SplitIndices): string[] {
    if (this.#wasMissing)
      return [`${NO_RECORD}, so if it took part in them, this retraining may score some of those samples`]
    if (heldOut.length === 0)
      return [
        'earlier campaigns have trained on all held-out samples, so this retraining scores none; add rows',
      ]
    const unused = division.training.length + division.heldOut.length - training.length - heldOut.length
    return unused > 0
      ? [`${unused} held-out samples are not scored, because an earlier campaign trained on them`]
      : []
  }

  async #lock(): Promise<DirectoryLock | undefined> {
    for (let attempt = 0; attempt < LOCK_ATTEMPTS; attempt++) {
      const lock = DirectoryLock.tryAcquire(this.#dir, Date.now)
      if (lock) return lock
      await sleep(LOCK_PAUSE_MS)
    }
    return undefined
  }

  async #read(): Promise<History | undefined> {
    const stored = await readArrayFile(join(this.#dir, FILE))
    const header = Header.safeParse(stored?.header).data
    if (!header) return undefined
    const values = toFloat64s(stored?.bytes)
    return { ranges: values.subarray(0, header.ranges), keys: values.subarray(header.ranges) }
  }

  /** Returns a note if it fails, because training can go on. */
  async #write({ ranges, keys }: History): Promise<string[]> {
    try {
      await writeArrayFile(
        join(this.#dir, FILE),
        { ranges: ranges.length },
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
