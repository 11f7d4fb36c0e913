// Runs inference on each new row and sends the result to the row's device. If predictions stop for any reason, the
// device gets the fail-safe command. Stale and undated rows are counted but not used.
import type { ActuatorReport } from '#federation/wire/generated/tributary.ts'
import { getErrorMessage } from '#lib/errors.ts'
import { LruMap } from '#lib/lru-map.ts'

import type { Sensor } from '../configuration.ts'
import type { Actuator } from './settings.ts'
import { MAX_DEVICES } from '../intake/row-builder.ts'
import type { Problem } from '../problems.ts'
import { type Row, getRowEndMs } from '../row.ts'
import type { AgentClient } from './agent-client.ts'
import { Backlog } from './backlog.ts'
import { type Prediction, type DeviceState, applyPrediction, applyTimeout, initialState } from './decide.ts'
import { DeliveryTracker, getExpirySeconds } from './delivery.ts'
import { CoalescingQueue } from './coalescing-queue.ts'
import { type Sample, type SampleBuilder, type SampleRow, createSampleBuilder } from './sample-buffer.ts'
import type { Target } from './target.ts'

export interface LoopOptions {
  readonly actuator: Actuator
  readonly sensor: Sensor
  readonly agent: Pick<AgentClient, 'predict'>
  readonly target: Target
  /** Monotonic clock, in milliseconds. */
  readonly clock: () => number
  /** If set, assume that the previous process switched every device just before it exited. */
  readonly isRestart?: boolean
}

interface Device {
  state: DeviceState
  /** When the fail-safe last triggered. */
  failSafeMs: number
  readonly delivery: DeliveryTracker
  readonly backlog: Backlog<Sample>
  /** The sample that ends with the device's newest row, if the sample is complete. */
  rows?: readonly SampleRow[] | undefined
}

type IgnoreReason = 'queued' | 'outdated' | 'backlog'

/** The agent queues at most 64 requests per model, and has other clients too. */
const MAX_CONCURRENT_REQUESTS = 16
/** Image models are slow. Frames wait here, where newer ones replace them, instead of in the agent's queue. */
const MAX_CONCURRENT_FRAMES = 2
const MAX_TIMEOUT_MS = 10_000
/** Inference timeout as a fraction of failSafe.afterSeconds. */
const TIMEOUT_SHARE = 0.25
/** Time allowed for the first prediction after a restart, so that healthy devices get no fail-safe command. */
const GRACE_MS = 5_000
/** If a device goes silent, its last row is complete within stepSeconds plus this delay of its last reading. */
const CLOSING_MS = 6_000
/** Devices may take this long to reconnect after a broker outage. */
const SETTLE_MS = 120_000
/** A failure is reported for at least this long, because the next success may be for a different device. */
const MIN_PROBLEM_MS = 60_000
/** Stale rows must not drive actuators. They come from a device's buffer, or are completed after a restart. */
const OUTDATED: Problem = {
  reason: 'MessagesRefused',
  message:
    'readings are older than failSafe.afterSeconds on arrival: compare the clocks of device and node, or increase failSafe.afterSeconds',
}

export class ActuatorLoop {
  readonly #options: LoopOptions
  readonly #samples: SampleBuilder | undefined
  readonly #queue: CoalescingQueue<Sample>
  readonly #devices = new LruMap<Device>(MAX_DEVICES)
  readonly #missingColumn: string | undefined
  readonly #ignored: Partial<Record<IgnoreReason, number>> = {}
  #sent = 0
  readonly #restartedMs: number
  #connection: object | undefined
  /** When the target was last known or suspected to be disconnected. */
  #disconnectedMs: number
  #sendProblem: Problem | undefined
  #failure: (Problem & { readonly atMs: number; readonly isOver: boolean }) | undefined

  constructor(options: LoopOptions) {
    this.#options = options
    const { actuator, sensor } = options
    this.#restartedMs = this.#disconnectedMs = options.isRestart ? options.clock() : -Infinity
    const { samples, missingColumn } = createSampleBuilder(actuator, sensor)
    this.#samples = samples
    this.#missingColumn = missingColumn
    this.#queue = new CoalescingQueue(
      async (device, sample) => await this.#predict(device, sample),
      sensor.frames ? MAX_CONCURRENT_FRAMES : MAX_CONCURRENT_REQUESTS,
    )
  }

  /** The devices whose fail-safe has not triggered. */
  get activeDevices(): string[] {
    return [...this.#devices].filter(([, { state }]) => !state.isSilent).map(([name]) => name)
  }

  /** Registers a device so that it gets the fail-safe command even if it never sends a row. */
  register(device: string): void {
    this.#markSeen(device)
  }

  /** Restores a row stored before the restart. Call with the oldest row first. */
  restoreRow(row: Row, ageMs: number): void {
    const { actuator, clock } = this.#options
    const maxAgeMs = (actuator.failSafe?.afterSeconds ?? Infinity) * 1000 - GRACE_MS
    this.#markSeen(row.device).state = initialState(clock() - Math.max(0, Math.min(ageMs, maxAgeMs)))
    this.#samples?.add(row)
  }

  /** @param unixMs the node's wall clock */
  take(row: Row, unixMs: number): void {
    const { clock, sensor } = this.#options
    const device = this.#markSeen(row.device)
    if (row.isQueued) {
      this.#ignore('queued')
      return
    }
    const nowMs = clock()
    device.delivery.recordRow(nowMs)
    const rows = this.#samples?.add(row, unixMs)
    const isOutOfOrder = row.timeMs < (this.#samples?.getNewestTime(row.device) ?? -Infinity)
    const overMs = nowMs - Math.max(0, unixMs - getRowEndMs(row, sensor))
    if (isOutOfOrder) this.#ignore('backlog')
    else if (!row.frame) device.rows = rows
    if (isOutOfOrder || this.#rejectOutdated(overMs) || !rows) return
    const heardMs = nowMs - (unixMs - (row.heardMs ?? unixMs))
    this.#submit(row.device, device, { rows, overMs, heardMs })
  }

  /** Marks the device's newest row as still valid. Also reruns inference, to detect whether the agent is down. */
  confirm(name: string): void {
    const { actuator, clock } = this.#options
    if (!this.#devices.has(name)) return
    const { delivery, rows } = this.#markSeen(name)
    delivery.recordRow(clock())
    if (rows && actuator.failSafe)
      this.#queue.add(name, { rows, overMs: clock(), heardMs: clock(), isConfirmation: true })
  }

  /** Sends the messages that are due after a timeout or a reconnect. Call several times a second. */
  tick(): void {
    const { actuator, target, clock } = this.#options
    const nowMs = clock()
    if (target.problem && !target.connection) this.#disconnectedMs = nowMs
    for (const [name, device] of this.#devices) {
      const state = applyTimeout(actuator, device.state, nowMs)
      if (state !== device.state) device.failSafeMs = nowMs
      device.state = state
      // Do not resend a state that a pending backlog is about to replace.
      if (device.state.isSilent || !device.backlog.isWaiting) this.#send(name, device, nowMs)
      const sample = device.backlog.release(nowMs)
      if (sample) this.#enqueue(name, sample)
    }
  }

  report(): ActuatorReport {
    const problem = this.#getProblem()
    return {
      name: this.#options.actuator.name,
      sent: this.#sent,
      ignored: { ...this.#ignored },
      failSafe: [...this.#devices.values()].filter(({ state }) => state.isSilent).length,
      problemReason: problem?.reason ?? '',
      problemMessage: problem?.message ?? '',
    }
  }

  #getProblem(): Problem | undefined {
    const { target, sensor, clock } = this.#options
    if (this.#missingColumn !== undefined) {
      const message = `sensor ${sensor.name} has no property ${this.#missingColumn}, which the model requires`
      return { reason: 'ModelMismatch', message }
    }
    const maxDevices = this.#samples?.exceededLimit
    if (maxDevices !== undefined) {
      const message = `windows of this size fit for ${maxDevices} devices; further devices get no predictions: use fewer rows or columns, or more nodes`
      return { reason: 'MessagesRefused', message }
    }
    const failure = this.#failure
    const isPast = failure?.isOver && clock() - failure.atMs >= MIN_PROBLEM_MS
    return target.problem ?? this.#sendProblem ?? (isPast ? undefined : failure)
  }

  #markSeen(name: string): Device {
    const { actuator, sensor, clock } = this.#options
    const begin = (): Device => ({
      state: initialState(clock()),
      failSafeMs: -Infinity,
      delivery: new DeliveryTracker(actuator, (sensor.stepSeconds ?? 1) * 1000, this.#restartedMs),
      backlog: new Backlog(),
    })
    // Sensors admit no more devices per hour than this map holds, so an evicted device has long been silent.
    return this.#devices.getOrCreate(name, begin)
  }

  #ignore(reason: IgnoreReason): void {
    this.#ignored[reason] = (this.#ignored[reason] ?? 0) + 1
  }

  /** Returns true and records a problem if the row is older than failSafe.afterSeconds. */
  #rejectOutdated(overMs: number): boolean {
    const { actuator, sensor, clock } = this.#options
    if (clock() - overMs < (actuator.failSafe?.afterSeconds ?? Infinity) * 1000) return false
    this.#ignore('outdated')
    // OPC UA rows use the node's clock, so they cannot have clock skew. The sensor itself reports a hung server.
    if (!sensor.opcua) this.#failure = { ...OUTDATED, atMs: clock(), isOver: false }
    return true
  }

  #submit(name: string, { backlog }: Device, sample: Sample): void {
    const { actuator, clock } = this.#options
    if (backlog.isWaiting) this.#ignore('backlog')
    // Defer only state commands. An event carries a timestamp, so an old event is not misleading.
    const isState = actuator.on !== undefined || actuator.setPoint !== undefined
    if (!isState || !backlog.defer(sample, clock())) this.#enqueue(name, sample)
  }

  #enqueue(name: string, sample: Sample): void {
    const replaced = this.#queue.add(name, sample)
    if (replaced && !replaced.isConfirmation) this.#ignore('backlog')
  }

  async #predict(name: string, sample: Sample): Promise<void> {
    const { actuator, agent, clock } = this.#options
    const { model, input, output, failSafe } = actuator
    if (this.#rejectOutdated(sample.overMs)) return
    const allowedMs = (failSafe?.afterSeconds ?? Infinity) * 1000
    const timeoutMs = Math.min(MAX_TIMEOUT_MS, allowedMs * TIMEOUT_SHARE)
    const prediction = await agent.predict({
      model,
      ...(output && { output }),
      columns: input?.columns ?? [],
      sample: sample.rows,
      patienceMs: timeoutMs,
    })
    if ('reason' in prediction) {
      this.#failure = { ...prediction, atMs: clock(), isOver: false }
      return
    }
    if (this.#failure) this.#failure = { ...this.#failure, isOver: true }
    this.#apply(name, sample, prediction)
  }

  #apply(name: string, { rows, overMs, heardMs, isConfirmation }: Sample, prediction: Prediction): void {
    const { actuator, sensor, clock } = this.#options
    const device = this.#devices.peek(name)
    if (!device) return
    // If the source dies, its last row is completed late. That row must not clear the fail-safe state.
    if (heardMs < device.failSafeMs) {
      this.#ignore('outdated')
      return
    }
    const { message } = device.state
    const devicePrediction = { ...prediction, device: name, timeMs: rows.at(-1)?.timeMs ?? 0 }
    // A row may be completed late after a restart or a server hang. The delay must not postpone the fail-safe.
    const dueMs = sensor.opcua ? overMs : heardMs + (sensor.stepSeconds ?? 0) * 1000 + CLOSING_MS
    const answeredMs = Math.max(Math.min(dueMs, clock()), device.state.answeredMs)
    const state = applyPrediction(actuator, device.state, devicePrediction, answeredMs)
    // Discard a prediction that the target cannot write, so that the fail-safe command replaces the old value.
    const mismatch = state.message && this.#options.target.checkPayload?.(state.message.payload)
    if (mismatch) {
      this.#failure = { ...mismatch, atMs: clock(), isOver: false }
      return
    }
    const isDuplicate = isConfirmation && state.message?.payload === message?.payload
    device.state = isDuplicate ? { ...state, message } : state
    device.delivery.recordPrediction()
    this.#send(name, device, clock())
  }

  #send(name: string, { state: { message }, delivery }: Device, nowMs: number): void {
    const { actuator, target, clock } = this.#options
    const { connection } = target
    if (!message || !connection || !delivery.isDue(message, connection, nowMs)) return
    if (connection !== (this.#connection ?? connection)) this.#disconnectedMs = nowMs
    this.#connection = connection
    const end = delivery.begin(message, connection, nowMs)
    target.send(name, message.payload, getExpirySeconds(actuator, message)).then(
      () => {
        end(nowMs - this.#disconnectedMs < SETTLE_MS ? 'unsettled' : 'acknowledged', clock())
        this.#sent += 1
        this.#sendProblem = undefined
      },
      (error: unknown) => {
        end('failed', clock())
        const cause = getErrorMessage(error)
        this.#sendProblem = { reason: 'SourceUnreachable', message: `failed to send a command: ${cause}` }
      },
    )
  }
}
