// Decides what to send to a device; delivery.ts decides when. Pure functions. Times are monotonic milliseconds.
import type { Prediction } from '../predictions/prediction.ts'
import type { Actuator } from './settings.ts'

export interface DevicePrediction extends Prediction {
  readonly device: string
  /** Unix time of the row. */
  readonly timeMs: number
}

/** Compared by identity: two objects are distinct messages even if their payloads are equal. */
export interface Command {
  readonly payload: string
  /** An event is sent once. The other kinds stay valid until replaced, so they are resent. */
  readonly kind: 'event' | 'state' | 'failSafe'
}

export interface DeviceState {
  /** Time of the last prediction, or the start time if there has been none. */
  readonly answeredMs: number
  /** The fail-safe has triggered, and no prediction has arrived since. */
  readonly isSilent: boolean
  /** The message that the device should have. Absent while every prediction has been between the thresholds. */
  readonly message?: Command | undefined
}

type Rules = Pick<Actuator, 'on' | 'off' | 'setPoint' | 'failSafe'>

export function initialState(sinceMs: number): DeviceState {
  return { answeredMs: sinceMs, isSilent: false }
}

export function applyPrediction(
  rules: Rules,
  state: DeviceState,
  prediction: DevicePrediction,
  nowMs: number,
): DeviceState {
  const desired = toCommand(rules, prediction)
  const isNew = desired && (desired.payload !== state.message?.payload || desired.kind === 'event')
  return { answeredMs: nowMs, isSilent: false, message: isNew ? desired : state.message }
}

export function applyTimeout({ failSafe }: Rules, state: DeviceState, nowMs: number): DeviceState {
  if (!failSafe || state.isSilent || nowMs - state.answeredMs < failSafe.afterSeconds * 1000) return state
  return { ...state, isSilent: true, message: { payload: failSafe.payload, kind: 'failSafe' } }
}

/** Returns undefined between the two thresholds, and for a class that neither command names. */
function toCommand({ on, off, setPoint }: Rules, prediction: DevicePrediction): Command | undefined {
  const { level, name, device, timeMs, details } = prediction
  if (setPoint) {
    const { minimum = -Infinity, maximum = Infinity } = setPoint
    return { payload: String(Math.min(maximum, Math.max(minimum, level))), kind: 'state' }
  }
  if (!on || !off) {
    const time = new Date(timeMs).toISOString()
    return { payload: JSON.stringify({ device, time, value: level, class: name, ...details }), kind: 'event' }
  }
  const payload = choosePayload({ on, off }, prediction)
  return payload === undefined ? undefined : { payload, kind: 'state' }
}

type Switch = NonNullable<Rules['on']>

function choosePayload(
  { on, off }: { on: Switch; off: Switch },
  { level, name }: Prediction,
): string | undefined {
  if ('class' in on ? name === on.class : level >= on.level) return on.payload
  return ('class' in off ? name === off.class : level < off.level) ? off.payload : undefined
}
