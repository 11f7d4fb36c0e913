// Counts a sensor's dropped data by reason, and detects when a high share of recent readings is dropped.
import { formatPercent } from '#util/text/percent.ts'

/** The coarse counters reported since 0.2.0. Each sums several reasons. */
export interface SkipTotals {
  refused: number
  late: number
  dropped: number
}

/** Maps each reason to its counter, or to undefined if no reading is lost. Unlisted reasons count as `refused`. */
const COUNTER_BY_REASON = new Map<string, keyof SkipTotals | undefined>([
  ['late', 'late'],
  ['future', 'late'],
  ['tooOld', 'late'],
  ['unknownTime', 'late'],
  ['tooManyDevices', 'dropped'],
  ['stepChanged', 'dropped'],
  ['duplicate', undefined],
  ['ownCommand', undefined],
  ['invalidValue', undefined],
  ['badQuality', undefined],
  ['frameRate', undefined],
  ['storeRate', undefined],
  ['repeatedFrame', undefined],
])
/** Skip reasons that never indicate a problem. They occur on healthy sensors or after a restart. */
const HARMLESS = new Set([
  'duplicate',
  'ownCommand',
  'unrelatedMessage',
  'oldSubscription',
  'stepChanged',
  'unknownTime',
  'frameRate',
  'storeRate',
  'repeatedFrame',
])

const HIGH_SHARE = 0.1
const MIN_SKIPS = 5
/** The drop rate covers two periods. A period ends once it meets both minimums, or after MAX_PERIOD_MS. */
const MIN_PERIOD = { ms: 150_000, readings: 20 }
const MAX_PERIOD_MS = 3_600_000

interface Period {
  taken: number
  skipped: number
  /** Keeps the first detail per reason, so that the reported message is stable. */
  readonly reasons: Map<string, { count: number; readonly detail: string }>
}

const emptyPeriod = (): Period => ({ taken: 0, skipped: 0, reasons: new Map() })

export class SkipCounter {
  readonly totals: SkipTotals = { refused: 0, late: 0, dropped: 0 }
  readonly byReason: Record<string, number> = {}
  #previous = emptyPeriod()
  #current = emptyPeriod()
  #startMs: number | undefined

  /** @returns whether a reading was lost */
  add(reason: string, detail: string, count: number): boolean {
    this.byReason[reason] = (this.byReason[reason] ?? 0) + count
    const total = COUNTER_BY_REASON.has(reason) ? COUNTER_BY_REASON.get(reason) : 'refused'
    if (total) this.totals[total] += count
    if (!HARMLESS.has(reason)) {
      const entry = this.#current.reasons.getOrInsertComputed(reason, () => ({ count: 0, detail }))
      entry.count += count
      this.#current.skipped += count
    }
    return total !== undefined
  }

  addAccepted(): void {
    this.#current.taken += 1
  }

  /** Starts a new period when one is due. Call regularly. */
  advance(nowMs: number): void {
    const ageMs = Math.abs(nowMs - (this.#startMs ??= nowMs))
    const { taken, skipped } = this.#current
    if (ageMs < (taken + skipped >= MIN_PERIOD.readings ? MIN_PERIOD.ms : MAX_PERIOD_MS)) return
    this.#previous = this.#current
    this.#current = emptyPeriod()
    this.#startMs = nowMs
  }

  /** Describes the most frequent reason if a high share of recent readings was dropped. */
  describeHighShare(): string | undefined {
    const previous = this.#previous
    const current = this.#current
    const skipped = previous.skipped + current.skipped
    if (skipped < MIN_SKIPS || skipped <= HIGH_SHARE * (skipped + previous.taken + current.taken))
      return undefined
    const { reasons } = previous.skipped >= MIN_SKIPS ? previous : current.skipped > 0 ? current : previous
    const [reason, { detail }] = [...reasons].reduce((one, other) =>
      other[1].count > one[1].count ? other : one,
    )
    return `more than ${formatPercent(HIGH_SHARE, 0)} of the recent readings are dropped or incomplete (${reason}): ${detail}`
  }
}
