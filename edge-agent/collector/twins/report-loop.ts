// Keeps the latest prediction of each device of one data set, and tracks which of them the hub lacks. Memory is bounded
// by the number of devices, however long the hub is away. Times are monotonic milliseconds.
import type { ActuatorState, DatasetReport } from '#federation/wire/generated/tributary.ts'

import { MAX_DEVICES } from '../intake/row-builder.ts'
import type { Prediction, Summary } from '../predictions/prediction.ts'
import { type Arrival, type Consumer, MAX_PATIENCE_MS, type Predictor } from '../predictions/predictor.ts'
import { RecentProblem } from '../predictions/recent-problem.ts'
import type { Sample } from '../predictions/sample-buffer.ts'
import type { Problem } from '../problems.ts'
import type { Report } from './settings.ts'

export interface StateSource {
  getState(device: string): ActuatorState | undefined
  onStateChange(listener: (device: string) => void): void
}

export interface DeviceUpdate {
  readonly device: string
  /** Absent if there is none, or if the hub has it already. */
  readonly prediction: (Summary & { readonly ageMs: number }) | undefined
  readonly actuators: ActuatorState[]
}

export type Outgoing = DeviceUpdate | { readonly removed: string }

interface Device {
  seenMs: number
  latest?: { readonly summary: Summary; readonly overMs: number }
  isLatestSent?: boolean
  /** Only then is its removal worth sending. Otherwise removals would pile up while the hub is away. */
  isAnnounced?: boolean
  /** When intervalSeconds permits the next update. */
  dueMs: number
}

/** A device is gone after this long without a row, or after three steps. Its sensor stops counting it then too. */
const SILENT_MS = 3_600_000
const SWEEP_MS = 10_000
/** A source may confirm a value many times a second, which only makes the twin younger. */
const CONFIRM_MS = 30_000
const RETRY_MS = 5_000

export class ReportLoop implements Consumer {
  readonly patienceMs = MAX_PATIENCE_MS
  readonly wantsSummary = true
  readonly memoryMs: number
  readonly #settings: Report
  readonly #predictor: Predictor
  readonly #actuators: readonly StateSource[]
  readonly #clock: () => number
  readonly #failure: RecentProblem
  /** From least to most recently seen. */
  readonly #devices = new Map<string, Device>()
  /** Includes removed devices. Oldest change first, so that a busy device cannot starve the others. */
  #changed = new Set<string>()
  #unsynced = new Set<string>()
  /** Samples from before a restart, or from while the agent was down. Their devices may send no other for long. */
  readonly #unanswered = new Map<string, Sample>()
  #retryMs = -Infinity
  #sweepMs = -Infinity

  constructor(settings: Report, predictor: Predictor, actuators: readonly StateSource[]) {
    const { clock, sensor } = predictor.options
    this.#settings = settings
    this.#predictor = predictor
    this.#actuators = actuators
    this.#clock = clock
    this.#failure = new RecentProblem(clock)
    this.memoryMs = Math.max(SILENT_MS, 3 * (sensor.stepSeconds ?? 0) * 1000)
    predictor.subscribe(this)
    for (const actuator of actuators)
      actuator.onStateChange((name) => {
        if (!this.#devices.has(name)) this.#markSeen(name, clock())
        this.#changed.add(name)
      })
  }

  get dataset(): string {
    return this.#settings.dataset
  }

  /** Whether every device has been sent since `resendAll`. */
  get isSynced(): boolean {
    return this.#unsynced.size === 0
  }

  restore(name: string, ageMs: number, sample: Sample | undefined): void {
    if (ageMs >= this.memoryMs) return
    this.#markSeen(name, this.#clock() - Math.max(0, ageMs))
    if (sample) this.#unanswered.set(name, sample)
  }

  take(name: string, arrival: Arrival): boolean {
    this.#markSeen(name, this.#clock())
    if (arrival.kind === 'newest' && arrival.sample) this.#unanswered.delete(name)
    return true
  }

  confirm(name: string): boolean {
    const { latest } = this.#markSeen(name, this.#clock())
    return !latest || this.#clock() - latest.overMs >= CONFIRM_MS
  }

  receive(name: string, sample: Sample, outcome: Prediction | Problem): void {
    const summary = 'reason' in outcome ? outcome : outcome.summary
    const device = this.#devices.get(name)
    if (!summary || !device) return
    this.#unanswered.delete(name)
    if ('reason' in summary) {
      this.#failure.fail(summary)
      this.#retryMs = this.#clock() + RETRY_MS
      // Frames are too large to keep, and the next one follows soon.
      if (summary.reason === 'AgentUnreachable' && !sample.rows[0]?.jpeg) this.#unanswered.set(name, sample)
      return
    }
    this.#failure.succeed()
    device.latest = { summary, overMs: sample.overMs }
    device.isLatestSent = false
    this.#changed.add(name)
    this.#retry()
  }

  /** Call several times a second. */
  tick(): void {
    this.#retry()
    const nowMs = this.#clock()
    if (nowMs < this.#sweepMs) return
    this.#sweepMs = nowMs + SWEEP_MS
    for (const [name, { seenMs }] of this.#devices) if (nowMs - seenMs >= this.memoryMs) this.#remove(name)
  }

  /** For a hub that may know nothing. It removes by itself what is not sent again. */
  resendAll(): void {
    this.#changed = new Set(this.#devices.keys())
    this.#unsynced = new Set(this.#changed)
    for (const device of this.#devices.values())
      Object.assign(device, { isLatestSent: false, dueMs: -Infinity })
  }

  /** Whatever it yields counts as sent. */
  *takeChanges(): Generator<Outgoing> {
    const nowMs = this.#clock()
    for (const name of this.#changed) {
      const device = this.#devices.get(name)
      if (device && nowMs < device.dueMs) continue
      this.#changed.delete(name)
      this.#unsynced.delete(name)
      yield device ? this.#toUpdate(name, device, nowMs) : { removed: name }
    }
  }

  report(): DatasetReport {
    const { dataset, model } = this.#settings
    const problem = this.#predictor.problem ?? this.#failure.current
    return {
      name: dataset,
      // A namespace has no dots.
      model: model.slice(model.indexOf('.') + 1),
      problemReason: problem?.reason ?? '',
      problemMessage: problem?.message ?? '',
    }
  }

  #toUpdate(name: string, device: Device, nowMs: number): DeviceUpdate {
    const { latest, isLatestSent } = device
    device.isLatestSent = device.isAnnounced = true
    // The first prediction must not wait behind the update that only announced the device.
    if (latest) device.dueMs = nowMs + this.#settings.intervalSeconds * 1000
    return {
      device: name,
      prediction: latest && !isLatestSent ? { ...latest.summary, ageMs: nowMs - latest.overMs } : undefined,
      actuators: this.#actuators.flatMap((actuator) => actuator.getState(name) ?? []),
    }
  }

  #markSeen(name: string, seenMs: number): Device {
    const device = this.#devices.get(name) ?? {
      seenMs,
      dueMs: -Infinity,
      isAnnounced: this.#changed.has(name),
    }
    if (!this.#devices.delete(name)) {
      // Sensors admit no more devices per hour, so the evicted one has long been silent.
      const [oldest] = this.#devices.size >= MAX_DEVICES ? this.#devices.keys() : []
      if (oldest !== undefined) this.#remove(oldest)
      this.#changed.add(name)
    }
    device.seenMs = seenMs
    this.#devices.set(name, device)
    return device
  }

  #remove(name: string): void {
    const device = this.#devices.get(name)
    this.#devices.delete(name)
    this.#unanswered.delete(name)
    if (device?.isAnnounced) this.#changed.add(name)
    else {
      this.#changed.delete(name)
      this.#unsynced.delete(name)
    }
  }

  /** Uses only spare capacity, so that thousands of old samples cannot delay an actuator. */
  #retry(): void {
    if (this.#clock() < this.#retryMs) return
    for (const [name, sample] of this.#unanswered) {
      if (!this.#predictor.isIdle(name)) return
      this.#unanswered.delete(name)
      this.#predictor.request(name, sample, [this])
    }
  }
}
