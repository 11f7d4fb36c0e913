// Decides when to send a command to one device. A state is resent whenever the device may have missed it. A new state
// waits until the device has had the previous state for holdSeconds. Times are monotonic milliseconds. A broker's
// acknowledgment does not prove delivery, so each resend restarts holdSeconds. This ends once a send falls between two
// on-time rows. Resends pause while a new state is waiting, so they cannot delay it forever.
import type { Command } from './decide.ts'
import { Presence } from './presence.ts'
import type { Actuator } from './settings.ts'

type Rules = Pick<Actuator, 'holdSeconds' | 'repeatSeconds' | 'opcua'>

interface Attempt {
  readonly message: Command
  readonly connection: object
  readonly startedMs: number
  /** When the send was acknowledged or failed. A failed send may still have arrived. */
  endedMs?: number
  hasFailed?: boolean
}

/** `unsettled`: acknowledged by a broker to which the device may not have reconnected yet. */
type Outcome = 'acknowledged' | 'unsettled' | 'failed'

const RETRY_MS = 5_000
/** Repeats are sent this much early, because due times are checked only a few times a second. */
const EARLY_MS = 400
/** When a device comes back online, the resend waits this long, because a new prediction may replace the state. */
const PREDICTION_WAIT_MS = 1_000
/** Assumed latency from the broker to a connected device. */
const TRANSIT_MS = 250
/** With holdSeconds, messages expire quickly so that a persistent session cannot queue several changes. */
const HOLD_EXPIRY_SECONDS = 1
/** The longest that a broker queues a message with HOLD_EXPIRY_SECONDS. Brokers count in whole seconds. */
const QUEUED_MS = (HOLD_EXPIRY_SECONDS + 1) * 1000

/** How long a broker may queue a message for an offline device. Undefined means no limit. */
export function getExpirySeconds(
  { holdSeconds, repeatSeconds }: Rules,
  { kind }: Command,
): number | undefined {
  if (kind === 'event') return undefined
  if (holdSeconds > 0) return HOLD_EXPIRY_SECONDS
  return repeatSeconds > 0 ? repeatSeconds : undefined
}

export class DeliveryTracker {
  readonly #rules: Rules
  readonly #presence: Presence
  readonly #restartedMs: number
  #last: Attempt | undefined
  /** When the current state was first acknowledged, counting only acknowledgments since the device's last row. */
  #acknowledgedMs: number | undefined
  /** When the device is assumed to have first received the current state. */
  #receivedMs: number | undefined
  #resendMs = Infinity

  /** Rows are expected every `intervalMs`. A previous process may have sent a command as late as `restartedMs`. */
  constructor(rules: Rules, intervalMs: number, restartedMs: number) {
    this.#rules = rules
    this.#presence = new Presence(intervalMs)
    this.#restartedMs = restartedMs
  }

  recordRow(nowMs: number): void {
    // An OPC UA server is the device itself, so its acknowledgment proves delivery.
    if (this.#rules.opcua) return
    if (this.#presence.isOverdue(nowMs)) {
      this.#receivedMs = undefined
      this.#resendMs = Math.min(this.#resendMs, nowMs + PREDICTION_WAIT_MS)
    } else this.#receivedMs ??= this.#acknowledgedMs
    this.#acknowledgedMs = undefined
    this.#presence.record(nowMs)
  }

  recordPrediction(): void {
    if (this.#resendMs < Infinity) this.#resendMs = -Infinity
  }

  isDue(message: Command, connection: object, nowMs: number): boolean {
    const last = this.#last
    if (last && last.connection !== connection) last.endedMs ??= nowMs
    if (message.kind !== 'state' && message !== last?.message) return true
    if (message.kind === 'event') return false
    if (message.payload !== last?.message.payload) return nowMs >= this.#holdEndMs(nowMs)
    return last.connection !== connection || nowMs >= this.#nextResendMs(last)
  }

  /** Call before sending, then call the returned function with the outcome. */
  begin(message: Command, connection: object, nowMs: number): (outcome: Outcome, endedMs: number) => void {
    // After a reconnect, the peer may have restarted and lost the state.
    if (message.payload !== this.#last?.message.payload || connection !== this.#last.connection)
      this.#receivedMs = this.#acknowledgedMs = undefined
    const attempt: Attempt = { message, connection, startedMs: nowMs }
    this.#last = attempt
    this.#resendMs = Infinity
    return (outcome, endedMs) => {
      attempt.endedMs = endedMs
      attempt.hasFailed = outcome === 'failed'
      if (attempt.hasFailed || attempt !== this.#last) return
      if (this.#rules.opcua) this.#receivedMs ??= endedMs
      else if (outcome === 'acknowledged') this.#acknowledgedMs ??= endedMs
    }
  }

  #nextResendMs({ startedMs, endedMs, hasFailed }: Attempt): number {
    if (endedMs === undefined) return Infinity
    const { repeatSeconds } = this.#rules
    const repeatMs = repeatSeconds > 0 ? repeatSeconds * 1000 - EARLY_MS : Infinity
    return Math.min(this.#resendMs, startedMs + repeatMs, hasFailed ? startedMs + RETRY_MS : Infinity)
  }

  #holdEndMs(nowMs: number): number {
    const { holdSeconds, opcua } = this.#rules
    if (holdSeconds === 0) return -Infinity
    const latestMs = this.#last ? (this.#last.endedMs ?? Infinity) : this.#restartedMs
    if (opcua) return (this.#receivedMs ?? latestMs) + holdSeconds * 1000
    const receivedMs = this.#presence.isOverdue(nowMs) ? undefined : this.#receivedMs
    return (receivedMs === undefined ? latestMs + QUEUED_MS : receivedMs + TRANSIT_MS) + holdSeconds * 1000
  }
}
