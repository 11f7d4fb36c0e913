// Sends the prediction for each new row to the row's device as a command. If predictions stop for any reason, the
// device gets the fail-safe command. Stale and undated rows are counted but not used.
import type { ActuatorReport, ActuatorState } from '#federation/wire/generated/tributary.ts'
import { getErrorMessage } from '#util/errors.ts'
import { LruMap } from '#util/lru-map.ts'

import type { Actuator } from './settings.ts'
import { MAX_DEVICES } from '../intake/row-builder.ts'
import type { Prediction } from '../predictions/prediction.ts'
import { type Arrival, type Consumer, MAX_PATIENCE_MS, type Predictor } from '../predictions/predictor.ts'
import { RecentProblem } from '../predictions/recent-problem.ts'
import type { Sample } from '../predictions/sample-buffer.ts'
import type { Problem } from '../problems.ts'
import { Backlog } from './backlog.ts'
import { type DeviceState, applyPrediction, applyTimeout, initialState } from './decide.ts'
import { DeliveryTracker, getExpirySeconds } from './delivery.ts'
import { Lag } from './lag.ts'
import type { Target } from './target.ts'

export interface LoopOptions {
  readonly actuator: Actuator
  readonly predictor: Predictor
  readonly target: Target
  /** If set, assume that the previous process switched every device just before it exited. */
  readonly isRestart?: boolean
  /** Whether the site's owner has stopped the model. All devices then get the fail-safe command at once. */
  readonly isStopped?: ((model: string) => boolean) | undefined
}

interface Device {
  state: DeviceState
  /** When the fail-safe last triggered. */
  failSafeMs: number
  readonly delivery: DeliveryTracker
  readonly backlog: Backlog<Sample>
  readonly lag: Lag
  /** The payload that the target last acknowledged. */
  delivered?: string
}

type IgnoreReason = 'queued' | 'outdated' | 'backlog'

/** Inference timeout as a fraction of failSafe.afterSeconds. */
const TIMEOUT_SHARE = 0.25
/** Time allowed for the first prediction after a restart, so that healthy devices get no fail-safe command. */
const GRACE_MS = 5_000
/** If a device goes silent, its last row is complete within stepSeconds plus this delay of its last reading. */
const CLOSING_MS = 6_000
/** Devices may take this long to reconnect after a broker outage. */
const SETTLE_MS = 120_000
/** Stale rows must not drive actuators. They come from a device's buffer, or are completed after a restart. */
const OUTDATED: Problem = {
  reason: 'MessagesRefused',
  message:
    'readings are older than failSafe.afterSeconds on arrival: compare the clocks of device and node, or increase failSafe.afterSeconds',
}

const hasState = ({ on, setPoint }: Actuator): boolean => on !== undefined || setPoint !== undefined

export class ActuatorLoop implements Consumer {
  readonly patienceMs: number
  readonly memoryMs: number
  readonly #options: LoopOptions & Pick<Predictor['options'], 'sensor' | 'clock'>
  readonly #devices = new LruMap<Device>(MAX_DEVICES)
  readonly #ignored: Partial<Record<IgnoreReason, number>> = {}
  #sent = 0
  readonly #restartedMs: number
  #connection: object | undefined
  /** When the target was last known or suspected to be disconnected. */
  #disconnectedMs: number
  #sendProblem: Problem | undefined
  readonly #failure: RecentProblem
  readonly #listeners: ((device: string) => void)[] = []

  constructor(options: LoopOptions) {
    const { actuator, predictor } = options
    const { sensor, clock } = predictor.options
    this.#options = { ...options, sensor, clock }
    this.#restartedMs = this.#disconnectedMs = options.isRestart ? clock() : -Infinity
    this.#failure = new RecentProblem(clock)
    this.memoryMs = (actuator.failSafe?.afterSeconds ?? 0) * 1000
    this.patienceMs = Math.min(MAX_PATIENCE_MS, actuator.failSafe ? this.memoryMs * TIMEOUT_SHARE : Infinity)
    predictor.subscribe(this)
  }

  /** The devices whose fail-safe has not triggered. */
  get activeDevices(): string[] {
    return [...this.#devices].filter(([, { state }]) => !state.isSilent).map(([name]) => name)
  }

  /** Registers a device so that it gets the fail-safe command even if it never sends a row. */
  register(device: string): void {
    this.#markSeen(device)
  }

  restore(name: string, ageMs: number): void {
    const { actuator, sensor, clock } = this.#options
    // Without `stepSeconds`, an OPC UA sensor stores only changes, so an old row may still have been valid.
    const isOnChange = sensor.opcua !== undefined && sensor.stepSeconds === undefined
    const maxAgeMs = isOnChange ? 0 : (actuator.failSafe?.afterSeconds ?? Infinity) * 1000 - GRACE_MS
    this.#markSeen(name).state = initialState(clock() - Math.max(0, Math.min(ageMs, maxAgeMs)))
  }

  take(name: string, arrival: Arrival): boolean {
    const { actuator, clock } = this.#options
    const { delivery, backlog, lag } = this.#markSeen(name)
    if (arrival.kind !== 'queued') delivery.recordRow(clock())
    if (arrival.kind !== 'newest') {
      this.#ignore(arrival.kind)
      return false
    }
    if (this.#rejectOutdated(arrival.overMs)) {
      lag.recordOutdated(clock() - arrival.overMs, clock())
      return false
    }
    lag.recordCurrent()
    if (!arrival.sample) return false
    if (backlog.isWaiting) this.#ignore('backlog')
    // Defer only state commands. An event carries a timestamp, so an old event is not misleading.
    return !hasState(actuator) || !backlog.defer(arrival.sample, clock())
  }

  /** With a fail-safe, inference reruns to detect whether the agent is down. */
  confirm(name: string): boolean {
    if (!this.#devices.has(name)) return false
    this.#markSeen(name).delivery.recordRow(this.#options.clock())
    return this.#options.actuator.failSafe !== undefined
  }

  stillWants({ overMs }: Sample): boolean {
    if (!this.#rejectOutdated(overMs)) return true
    this.#reportOutdated()
    return false
  }

  skip({ isConfirmation }: Sample): void {
    if (!isConfirmation) this.#ignore('backlog')
  }

  receive(name: string, sample: Sample, outcome: Prediction | Problem): void {
    if ('reason' in outcome) this.#failure.fail(outcome)
    else if (outcome.untrained) this.#failure.fail(outcome.untrained)
    else {
      this.#failure.succeed()
      this.#apply(name, sample, outcome)
    }
  }

  /** Sends the messages that are due after a timeout or a reconnect. Call several times a second. */
  tick(): void {
    const { actuator, predictor, target, clock, isStopped } = this.#options
    const nowMs = clock()
    const timeoutAtMs = isStopped?.(actuator.model) ? Infinity : nowMs
    if (target.problem && !target.connection) this.#disconnectedMs = nowMs
    for (const [name, device] of this.#devices) {
      if (device.lag.takeProblem(nowMs)) this.#reportOutdated()
      const state = applyTimeout(actuator, device.state, timeoutAtMs, name)
      if (state !== device.state) device.failSafeMs = nowMs
      this.#setState(name, device, state)
      // Do not resend a state that a pending backlog is about to replace.
      if (device.state.isSilent || !device.backlog.isWaiting) this.#send(name, device, nowMs)
      const sample = device.backlog.release(nowMs)
      if (sample) predictor.request(name, sample, [this])
    }
  }

  report(): ActuatorReport {
    const { predictor, target } = this.#options
    const problem = predictor.problem ?? target.problem ?? this.#sendProblem ?? this.#failure.current
    return {
      name: this.#options.actuator.name,
      sent: this.#sent,
      ignored: { ...this.#ignored },
      failSafe: [...this.#devices.values()].filter(({ state }) => state.isSilent).length,
      problemReason: problem?.reason ?? '',
      problemMessage: problem?.message ?? '',
    }
  }

  getState(name: string): ActuatorState | undefined {
    const device = this.#devices.peek(name)
    if (!device) return undefined
    const { state, delivered } = device
    return {
      name: this.#options.actuator.name,
      desired: state.message?.payload,
      delivered,
      failSafe: state.isSilent,
    }
  }

  onStateChange(listener: (device: string) => void): void {
    this.#listeners.push(listener)
  }

  #setState(name: string, device: Device, state: DeviceState): void {
    const before = device.state
    device.state = state
    if (state.isSilent !== before.isSilent || state.message?.payload !== before.message?.payload)
      this.#notify(name)
  }

  #notify(name: string): void {
    for (const listener of this.#listeners) listener(name)
  }

  #markSeen(name: string): Device {
    const { actuator, sensor, clock } = this.#options
    const begin = (): Device => ({
      state: initialState(clock()),
      failSafeMs: -Infinity,
      delivery: new DeliveryTracker(actuator, (sensor.stepSeconds ?? 1) * 1000, this.#restartedMs),
      backlog: new Backlog(),
      lag: new Lag(this.memoryMs),
    })
    // Sensors admit no more devices per hour than this map holds, so an evicted device has long been silent.
    return this.#devices.getOrInsertComputed(name, begin)
  }

  #ignore(reason: IgnoreReason): void {
    this.#ignored[reason] = (this.#ignored[reason] ?? 0) + 1
  }

  /** Returns true and counts it if the row is older than failSafe.afterSeconds. */
  #rejectOutdated(overMs: number): boolean {
    const { actuator, clock } = this.#options
    if (clock() - overMs < (actuator.failSafe?.afterSeconds ?? Infinity) * 1000) return false
    this.#ignore('outdated')
    return true
  }

  #reportOutdated(): void {
    // OPC UA rows use the node's clock, so they cannot have clock skew. The sensor itself reports a hung server.
    if (!this.#options.sensor.opcua) this.#failure.fail(OUTDATED)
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
      this.#failure.fail(mismatch)
      return
    }
    const isDuplicate = isConfirmation && state.message?.payload === message?.payload
    this.#setState(name, device, isDuplicate ? { ...state, message } : state)
    device.delivery.recordPrediction()
    this.#send(name, device, clock())
  }

  #send(name: string, device: Device, nowMs: number): void {
    const { message } = device.state
    const { delivery } = device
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
        if (device.delivered === message.payload) return
        device.delivered = message.payload
        this.#notify(name)
      },
      (error: unknown) => {
        end('failed', clock())
        const cause = getErrorMessage(error)
        this.#sendProblem = { reason: 'SourceUnreachable', message: `failed to send a command: ${cause}` }
      },
    )
  }
}
