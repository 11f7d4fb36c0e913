// Ingests one sensor's messages. Each message either contributes to a row or is counted with a skip reason.
import type { LegacyStep } from './legacy-steps.ts'
import type { Sensor } from '../configuration.ts'
import { RowBuilder, MAX_DEVICES, type Outcome } from './row-builder.ts'
import type { Problem } from '../problems.ts'
import { MessageReader, type Reading, type Withdrawal } from '../payloads/read.ts'
import type { RowListener } from '../row.ts'
import { SkipCounter, type SkipTotals } from './skip-counter.ts'
import type { ReceivedMessage } from '../sources/source.ts'
import type { SensorState } from '../store/state.ts'

/** Rejected messages are reported as a problem once no reading has been accepted for this long. */
const PROBLEM_WINDOW_MS = 300_000
/** Smaller backward clock changes are ordinary NTP adjustments and are not counted. */
const CLOCK_STEP_MS = 1_000

const DETAILS: Record<Exclude<Outcome, 'taken'>, string> = {
  late: 'reading falls in a time range that its step has already stored: check whether the device sends readings twice',
  future: 'timestamp is more than a minute in the future: compare the clocks of device and node',
  tooOld: 'timestamp is older than retentionSeconds: compare the clocks of device and node',
  tooManyDevices: `more than ${MAX_DEVICES} devices within an hour: readings from further devices are dropped`,
  unknownTime: 'message was queued at the broker and has no timestamp, so its step is unknown: set timestamp',
}

/** The part of an intake that rows and camera frames have in common. */
export type SensorIntake = Pick<
  Intake,
  | 'take'
  | 'skip'
  | 'closeDueSteps'
  | 'countDevices'
  | 'getProblem'
  | 'counts'
  | 'skipped'
  | 'guessed'
  | 'lastReadingMs'
  | 'breaks'
> &
  Partial<Pick<Intake, 'takeReading' | 'skipLate' | 'resume'>>

export class Intake {
  readonly #sensor: Sensor
  readonly #reader: MessageReader
  readonly #rowBuilder: RowBuilder
  readonly #skips = new SkipCounter()
  #lastAcceptedMs = -Infinity
  #deviceLimitHitMs = -Infinity
  /** Describes the latest rejection since a reading was last accepted. */
  #lastRejection = ''
  #lastUnrelated = ''
  /** When a message, retained or live, last contained a reading. */
  #relatedMs = -Infinity
  /** Receiving only unrelated messages for this long is a problem. Some devices publish only on change. */
  readonly #unrelatedTimeoutMs: number
  /** Describes the latest skip, even if that skip lost no reading. */
  #lastSkip = ''
  #arrivedMs = -Infinity
  #clockSteps = 0
  #arrivalTimes = 0

  constructor(sensor: Sensor, node: string, onRow: RowListener, state?: SensorState) {
    this.#sensor = sensor
    const carriedMs = sensor.properties.map(({ carryForwardSeconds = 0 }) => carryForwardSeconds * 1000)
    this.#unrelatedTimeoutMs = Math.max(PROBLEM_WINDOW_MS, ...carriedMs)
    this.#reader = new MessageReader(sensor, node, (reason, detail) => {
      this.skip(reason, detail)
    })
    this.#rowBuilder = new RowBuilder(sensor, onRow, state)
  }

  get counts(): Readonly<SkipTotals> {
    return this.#skips.totals
  }

  get skipped(): Readonly<Record<string, number>> {
    return this.#skips.byReason
  }

  /** The number of stored values that rely on each kind of assumption. */
  get guessed(): Readonly<Record<string, number>> {
    const counts = {
      carriedForward: this.#rowBuilder.carriedValues,
      queuedWithoutTime: this.#arrivalTimes,
      assumedUtc: this.#reader.assumedUtc,
      noQualityFlag: this.#reader.unflagged,
    }
    return Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0))
  }

  /** Arrival time of the last accepted reading. Undefined before the first. */
  get lastReadingMs(): number | undefined {
    return this.#lastAcceptedMs === -Infinity ? undefined : this.#lastAcceptedMs
  }

  get breaks(): { gaps: number; clockSteps: number } {
    return { gaps: this.#rowBuilder.gaps, clockSteps: this.#clockSteps }
  }

  take(message: ReceivedMessage): void {
    const { arrivedMs } = message
    if (arrivedMs < this.#arrivedMs - CLOCK_STEP_MS) this.#clockSteps += 1
    this.#arrivedMs = arrivedMs
    for (const part of this.#read(message)) {
      if ('place' in part) this.#rowBuilder.withdraw(part, arrivedMs)
      else this.#ingestReading(message, part)
    }
  }

  skip(reason: string, detail: string, count = 1): void {
    this.#lastSkip = detail
    const isLost = this.#skips.add(reason, detail, count)
    if (reason === 'unrelatedMessage') this.#lastUnrelated = detail
    // Messages queued during an outage do not indicate a problem with future messages.
    else if (isLost && reason !== 'unknownTime') this.#lastRejection = detail
  }

  /** Counts readings that the store dropped because their step already has a row. */
  skipLate(count: number): void {
    this.skip('late', DETAILS.late, count)
  }

  /** @param queuedSinceMs see RowBuilder.add */
  takeReading(reading: Reading, nowMs: number, queuedSinceMs?: number): void {
    const outcome = this.#rowBuilder.add(reading, nowMs, queuedSinceMs)
    if (outcome === 'tooManyDevices') this.#deviceLimitHitMs = nowMs
    if (outcome !== 'taken') {
      this.skip(outcome, DETAILS[outcome])
      return
    }
    this.#lastAcceptedMs = nowMs
    this.#lastRejection = this.#lastUnrelated = ''
    this.#skips.addAccepted()
    if (queuedSinceMs !== undefined) this.#arrivalTimes += 1
  }

  /** See RowBuilder.resume. */
  resume(nowMs: number, legacySteps?: readonly LegacyStep[], edited?: readonly string[]): void {
    const lost = this.#rowBuilder.resume(nowMs, legacySteps, edited)
    if (lost > 0) this.#skips.add('stepChanged', '', lost)
  }

  closeDueSteps(nowMs: number): void {
    this.#rowBuilder.closeDueSteps(nowMs)
    this.#skips.advance(nowMs)
  }

  countDevices(nowMs: number): number {
    return this.#rowBuilder.count(nowMs)
  }

  /** Returns a problem if many or all messages are dropped. Its message names fields, never values. */
  getProblem(nowMs: number): Problem | undefined {
    if (nowMs - this.#deviceLimitHitMs < PROBLEM_WINDOW_MS)
      return { reason: 'MessagesRefused', message: DETAILS.tooManyDevices }
    const rejection =
      this.#lastRejection || (nowMs - this.#relatedMs >= this.#unrelatedTimeoutMs ? this.#lastUnrelated : '')
    if (rejection !== '' && nowMs - this.#lastAcceptedMs >= PROBLEM_WINDOW_MS)
      return {
        reason: 'MessagesRefused',
        message: `messages contain no valid readings; last error: ${rejection}`,
      }
    const message = this.#skips.describeHighShare() ?? this.#reader.warning(nowMs)
    return message === undefined ? undefined : { reason: 'ReadingsDropped', message }
  }

  #ingestReading({ arrivedMs, isRetained, queuedSinceMs }: ReceivedMessage, reading: Reading): void {
    this.#relatedMs = arrivedMs
    const isUndated =
      reading.isRelative ?? (this.#sensor.timestamp === undefined && reading.timeMs === arrivedMs)
    if (isRetained) this.#rowBuilder.addRetained(reading, arrivedMs, isUndated)
    else this.takeReading(reading, arrivedMs, isUndated ? queuedSinceMs : undefined)
  }

  /** Returns the message's parts, oldest first. If all its values are invalid, the message is counted as rejected. */
  #read(message: ReceivedMessage): (Reading | Withdrawal)[] {
    const { totals } = this.#skips
    const { refused } = totals
    this.#lastSkip = ''
    const withdrawals: Withdrawal[] = []
    const deaths: Withdrawal[] = []
    const readings = this.#reader.readAll(message, (withdrawal) =>
      (withdrawal.timeMs === Infinity ? deaths : withdrawals).push(withdrawal),
    )
    // A Sparkplug death ends the sender's held values. It must not end the values in this same message, which a slow
    // device clock may date before the message's arrival. So date the death no later than the message's first reading.
    const endMs = Math.min(message.arrivedMs, readings[0]?.timeMs ?? Infinity)
    for (const death of deaths) this.#rowBuilder.withdraw(death, endMs)
    if (readings.length === 0 && totals.refused === refused && this.#lastSkip !== '') {
      totals.refused += 1
      this.#lastRejection = this.#lastSkip
    }
    // A withdrawal sorts before a reading with the same timestamp, so that it applies to that reading's row.
    return [...withdrawals, ...readings].sort((one, other) => one.timeMs - other.timeMs || 0)
  }
}
