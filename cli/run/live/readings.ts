// Measures whether a node has collected enough for a campaign. Counting samples reads the whole data set, so it is done
// rarely, and not while a backlog such as a replayed history is still arriving.
import { DatabaseSync } from 'node:sqlite'
import { DatasetFailure } from '#data-readers/dataset-failure.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { SampleCount } from './sample-count.ts'

export interface ReadingsOptions {
  /** The sensor's database. */
  readonly file: string
  readonly stepSeconds: number | undefined
  readonly minSamples: number
  /** Rejects with the reason why the rows make no samples. */
  readonly countSamples: (lastRow: number) => Promise<SampleCount>
  /** When any node last got a row. All share it, because a replay may pause for one node while it sends to another. */
  readonly activity: { lastMs: number }
  readonly now: () => number
}

/** A row this young is no backlog. */
const RECENT_MS = 10_000
/** A backlog has ended after a pause this long. */
const QUIET_MS = 10_000
/** A source whose clock is behind never catches up. */
const MAX_BACKLOG_MS = 120_000
/** Counting takes at most about this share of the time. */
const MAX_LOAD = 0.05

export class NodeReadings {
  readonly #options: ReadingsOptions
  #lastRow = 0
  #countedRow = 0
  #firstSeenMs = Infinity
  #nextCountMs = 0
  isEnough = false
  /** What the node has so far. */
  state = 'no readings'

  constructor(options: ReadingsOptions) {
    this.#options = options
  }

  async update(): Promise<void> {
    const { file, now, activity, stepSeconds = 0 } = this.#options
    const last = this.isEnough ? undefined : readLastRow(file)
    if (!last || last.row === this.#countedRow) return
    if (last.row !== this.#lastRow) activity.lastMs = now()
    this.#lastRow = last.row
    this.#firstSeenMs = Math.min(this.#firstSeenMs, now())
    const isBacklog =
      now() - last.timeMs > RECENT_MS + 2000 * stepSeconds &&
      now() - activity.lastMs < QUIET_MS &&
      now() - this.#firstSeenMs < MAX_BACKLOG_MS
    if (isBacklog) this.state = 'receiving earlier readings'
    else if (now() >= this.#nextCountMs) await this.#count()
  }

  async #count(): Promise<void> {
    const { countSamples, minSamples, now } = this.#options
    const startMs = now()
    this.#countedRow = this.#lastRow
    try {
      const { samples, text } = await countSamples(this.#lastRow)
      this.state = text
      this.isEnough = samples >= minSamples
    } catch (error) {
      this.state = error instanceof DatasetFailure ? error.problem : getErrorMessage(error)
    }
    this.#nextCountMs = startMs + (now() - startMs) / MAX_LOAD
  }
}

function readLastRow(file: string): { row: number; timeMs: number } | undefined {
  try {
    using database = new DatabaseSync(file, { readOnly: true })
    const last = database.prepare('SELECT rowid AS id, time FROM readings ORDER BY rowid DESC LIMIT 1').get()
    return last && { row: Number(last['id']), timeMs: Number(last['time']) }
  } catch {
    // The collector has not created the table yet, or holds a lock.
    return undefined
  }
}
