// Builds one row per reading, or one row per device and step (an interval of stepSeconds). Each device's own timestamps
// decide when its steps close. Slow clocks, batches and backlogs therefore cause no data loss.
import { RunningMedian } from './running-median.ts'
import { CarriedValues, type SavedValues } from '#data-readers/readings/carry-forward.ts'
import type { Sensor } from '../configuration.ts'
import type { Reading, Withdrawal } from '../payloads/read.ts'
import type { RowListener } from '../row.ts'
import { type SavedStep, Step, pickStepToEvict } from './step.ts'
import { SensorState } from '../store/state.ts'

/** 'taken' if the reading was accepted, otherwise the reason it was dropped. */
export type Outcome = 'taken' | 'late' | 'future' | 'tooOld' | 'tooManyDevices' | 'unknownTime'

interface Device {
  readonly name: string
  heardMs: number
  readonly medians: readonly (RunningMedian | undefined)[]
  carried: CarriedValues | undefined
  /** Open steps and a few closed ones, unordered. A step's index is stable because it is part of its state key. */
  readonly steps: Step[]
}

export const MAX_DEVICES = 10_000
/** How far a device clock may be ahead of the node's. */
export const MAX_CLOCK_SKEW_MS = 60_000
/** A step stays open this long after its end, to wait for readings in transit. */
const GRACE_MS = 5_000
const HOUR_MS = 3_600_000
/** Number of steps kept per device. */
const KEPT_STEPS = { min: 2, max: 8 }
/** Limit on devices × steps × properties. Above this limit, each device keeps only KEPT_STEPS.min steps. */
const MAX_AGGREGATES = 50_000
/** Limits persisted steps to about a tenth of the database. */
const BYTES_PER_AGGREGATE = 4_000

export class RowBuilder {
  readonly #sensor: Sensor
  readonly #onRow: RowListener
  readonly #state: SensorState
  /** 0 if the sensor has no stepSeconds. */
  readonly #stepMs: number
  /** A device that is silent for this long no longer counts as present. */
  readonly #presentMs: number
  readonly #carries: boolean
  /** Ordered from least to most recently seen. */
  readonly #devices = new Map<string, Device>()
  #spareSteps: number
  #readings = 0
  #gaps = 0
  #carriedValues = 0

  constructor(sensor: Sensor, onRow: RowListener, state = new SensorState()) {
    const { stepSeconds = 0, properties, maximumBytes } = sensor
    this.#sensor = sensor
    this.#onRow = onRow
    this.#state = state
    this.#stepMs = stepSeconds * 1000
    this.#presentMs = Math.max(HOUR_MS, 3 * this.#stepMs)
    this.#carries = properties.some(({ carryForwardSeconds }) => carryForwardSeconds !== undefined)
    this.#spareSteps = Math.min(MAX_AGGREGATES, maximumBytes / BYTES_PER_AGGREGATE) / properties.length
  }

  /** Number of times a device resumed after one or more steps without a row. */
  get gaps(): number {
    return this.#gaps
  }

  get carriedValues(): number {
    return this.#carriedValues
  }

  /** `nowMs` is Unix time. A queued reading without a timestamp was sent no earlier than `queuedSinceMs`. */
  add(reading: Reading, nowMs: number, queuedSinceMs?: number): Outcome {
    const { timeMs } = reading
    if (timeMs > nowMs + MAX_CLOCK_SKEW_MS) return 'future'
    if (timeMs < nowMs - this.#sensor.retentionSeconds * 1000) return 'tooOld'
    const device = this.#markSeen(reading.device, nowMs)
    if (!device) return 'tooManyDevices'
    if (this.#stepMs > 0) return this.#addToStep(device, reading, nowMs, queuedSinceMs)
    const values = applyMedians(device, reading.values)
    this.#recordCarried(device, { timeMs, values }, nowMs)
    this.#onRow({
      sensor: this.#sensor.name,
      device: device.name,
      timeMs,
      values: this.#sensor.properties.map((_, index) => values[index] ?? this.#fill(device, index, timeMs)),
      ...(queuedSinceMs !== undefined && { isQueued: true }),
    })
    return 'taken'
  }

  /** A retained MQTT message only supplies carried-forward values, because its row may already be stored. */
  addRetained(reading: Reading, nowMs: number, isUndated: boolean): void {
    if (!this.#carries || reading.timeMs > nowMs + MAX_CLOCK_SKEW_MS) return
    const device = this.#getOrAddDevice(reading.device, nowMs)
    if (device) this.#recordCarried(device, reading, nowMs, isUndated)
  }

  /** Stops carrying a value forward. */
  withdraw(withdrawal: Withdrawal, nowMs: number): void {
    const carried = this.#devices.get(withdrawal.device)?.carried
    if (carried?.withdraw(withdrawal, nowMs))
      this.#state.set(`carried/${withdrawal.device}`, () => carried.save())
  }

  /** Closes the steps whose deadline has passed and emits their rows. Call once a second. */
  closeDueSteps(nowMs: number): void {
    if (this.#stepMs > 0)
      for (const device of this.#devices.values()) this.#closeIf(device, (step) => nowMs >= step.dueMs)
  }

  /**
   * Restores the saved state. Returns the number of readings lost because stepSeconds changed. `legacySteps` (from
   * release 0.2.0) replace the saved steps. The properties in `edited` lose their carried values.
   */
  resume(nowMs: number, legacySteps: readonly SavedStep[] = [], edited: readonly string[] = []): number {
    for (const [key, saved] of this.#state.restore<SavedValues>('carried/')) {
      const device = this.#carries ? this.#getOrAddDevice(key.slice('carried/'.length), nowMs) : undefined
      const kept = saved.filter(([name]) => !edited.includes(name))
      if (device) device.carried = new CarriedValues(this.#sensor.properties, kept)
      if (!device) this.#state.delete(key)
      else if (kept.length < saved.length) this.#state.set(key, () => kept)
    }
    const stored = this.#state.restore<SavedStep>('step/')
    for (const [key] of stored) this.#state.delete(key)
    let lost = 0
    for (const saved of legacySteps.length > 0 ? legacySteps : stored.map(([, step]) => step)) {
      if (!this.#resumeStep(saved, nowMs)) lost += saved.readings ?? 1
    }
    return lost
  }

  /** Number of recently seen devices. */
  count(nowMs: number): number {
    return [...this.#devices.values()].filter((device) => this.#isPresent(device, nowMs)).length
  }

  #resumeStep(saved: SavedStep, nowMs: number): boolean {
    const step = Step.restore(this.#sensor.properties, saved)
    const fits = saved.stepMs === this.#stepMs || (!step.hasRow && saved.beginMs % this.#stepMs === 0)
    const device = fits ? this.#getOrAddDevice(saved.device, nowMs) : undefined
    if (!device) return false
    if (step.isOpen) this.#markSeen(device.name, nowMs)
    // Extend the deadline: the broker may have queued more readings for this step.
    if (step.isOpen)
      step.dueMs = Math.max(step.dueMs, Math.max(nowMs, step.beginMs + this.#stepMs) + GRACE_MS)
    if (device.steps.push(step) > KEPT_STEPS.min) this.#spareSteps -= 1
    this.#save(device, step)
    return true
  }

  #addToStep(device: Device, reading: Reading, nowMs: number, queuedSinceMs: number | undefined): Outcome {
    const { timeMs, completeUntilMs } = reading
    const beginMs = Math.floor(timeMs / this.#stepMs) * this.#stepMs
    if (queuedSinceMs !== undefined && queuedSinceMs < Math.min(beginMs, nowMs - GRACE_MS)) {
      // Drop the reading: it could belong to any step during the outage, and would inflate the current step.
      this.#closeIf(device, (step) => step.beginMs < beginMs)
      this.#recordCarried(device, reading, nowMs)
      return 'unknownTime'
    }
    const step =
      device.steps.find((known) => known.beginMs === beginMs) ?? this.#openStep(device, beginMs, nowMs)
    if (step.covers(reading)) return 'late'
    const values = applyMedians(device, reading.values)
    step.add(timeMs, values)
    // Expect the step's last reading to arrive with the same delay as this one.
    step.dueMs = Math.max(step.dueMs, beginMs + this.#stepMs + (nowMs - timeMs) + GRACE_MS)
    step.isQueued ||= queuedSinceMs !== undefined
    step.heardMs = nowMs
    step.touched = ++this.#readings
    this.#save(device, step)
    this.#recordCarried(device, { timeMs, values }, nowMs)
    if (completeUntilMs !== undefined)
      this.#closeIf(device, (known) => known.beginMs + this.#stepMs <= completeUntilMs)
    return 'taken'
  }

  #openStep(device: Device, beginMs: number, nowMs: number): Step {
    const { steps } = device
    // A step with a future timestamp was opened before the node's clock was corrected.
    const isFuture = (step: Step) => step.beginMs > nowMs + MAX_CLOCK_SKEW_MS
    this.#closeIf(device, (step) => (step.beginMs < beginMs && !step.hasRow) || isFuture(step))
    const newestMs = Math.max(...steps.filter((step) => !isFuture(step)).map((step) => step.beginMs))
    if (Number.isFinite(newestMs) && beginMs > newestMs + this.#stepMs) this.#gaps += 1
    const opened = new Step(this.#sensor.properties, beginMs)
    if (steps.length < KEPT_STEPS.min || (steps.length < KEPT_STEPS.max && this.#spareSteps >= 1)) {
      if (steps.push(opened) > KEPT_STEPS.min) this.#spareSteps -= 1
      return opened
    }
    const evicted = pickStepToEvict(steps, beginMs, newestMs)
    this.#closeIf(device, (step) => step === evicted)
    steps[steps.indexOf(evicted)] = opened
    return opened
  }

  #closeIf(device: Device, isOver: (step: Step) => boolean): void {
    const over = device.steps.filter((step) => step.isOpen && isOver(step))
    for (const step of over.sort((one, other) => one.beginMs - other.beginMs)) {
      const { beginMs: timeMs, heardMs, isQueued } = step
      const { values, origin } = step.close((index) => this.#fill(device, index, timeMs))
      this.#save(device, step)
      const row = { sensor: this.#sensor.name, device: device.name, timeMs, values, heardMs }
      this.#onRow(isQueued ? { ...row, isQueued } : row, origin)
    }
  }

  #save({ name, steps }: Device, step: Step): void {
    this.#state.set(`step/${steps.indexOf(step)}/${name}`, () => step.save(name, this.#stepMs))
  }

  #recordCarried(device: Device, reading: Omit<Reading, 'device'>, nowMs: number, isUndated = false): void {
    if (!this.#carries) return
    const carried = (device.carried ??= new CarriedValues(this.#sensor.properties))
    if (carried.record(reading, nowMs + MAX_CLOCK_SKEW_MS, isUndated))
      this.#state.set(`carried/${device.name}`, () => carried.save())
  }

  /** Returns the carried or default value of a missing property. `timeMs` is the start of the row. */
  #fill({ carried }: Device, index: number, timeMs: number): number | null {
    const value = carried?.valueFor(index, timeMs, timeMs + Math.max(0, this.#stepMs - 1))
    if (value !== undefined) this.#carriedValues += 1
    return value ?? this.#sensor.properties[index]?.default ?? null
  }

  /** Does not mark a new device as present. Returns undefined if the device limit is reached. */
  #getOrAddDevice(name: string, nowMs: number): Device | undefined {
    const known = this.#devices.get(name)
    if (known) return known
    if (this.#devices.size >= MAX_DEVICES && !this.#evictIdleDevice(nowMs)) return undefined
    const { properties } = this.#sensor
    const device = {
      name,
      heardMs: -Infinity,
      carried: undefined,
      steps: [],
      medians: properties.map(({ median }) => (median === undefined ? undefined : new RunningMedian(median))),
    }
    this.#devices.set(name, device)
    return device
  }

  #markSeen(name: string, nowMs: number): Device | undefined {
    const device = this.#getOrAddDevice(name, nowMs)
    if (!device) return undefined
    device.heardMs = nowMs
    this.#devices.delete(name)
    this.#devices.set(name, device)
    return device
  }

  #evictIdleDevice(nowMs: number): boolean {
    const [first] = this.#devices.values()
    if (!first || this.#isPresent(first, nowMs)) return false
    this.#closeIf(first, () => true)
    for (const index of first.steps.keys()) this.#state.delete(`step/${index}/${first.name}`)
    if (first.carried) this.#state.delete(`carried/${first.name}`)
    this.#spareSteps += Math.max(0, first.steps.length - KEPT_STEPS.min)
    return this.#devices.delete(first.name)
  }

  #isPresent({ heardMs }: Device, nowMs: number): boolean {
    return nowMs - heardMs < this.#presentMs
  }
}

function applyMedians({ medians }: Device, values: Reading['values']): (number | undefined)[] {
  return values.map((value, index) =>
    value === undefined ? undefined : (medians[index]?.add(value) ?? value),
  )
}
