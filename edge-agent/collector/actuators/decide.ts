// Decides what to send to a device; delivery.ts decides when. Pure functions. Times are monotonic milliseconds.
import type { Prediction } from '../predictions/prediction.ts'
import type { Actuator } from './settings.ts'
import { fillPayload } from './payload.ts'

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
  /** Set if this is a held state whose payload has the value that switched it. */
  readonly heldTemplate?: string
}

export interface DeviceState {
  /** Time of the last prediction, or the start time if there has been none. */
  readonly answeredMs: number
  /** The fail-safe has triggered, and no prediction has arrived since. */
  readonly isSilent: boolean
  /** The message that the device should have. Absent while every prediction has been between the thresholds. */
  readonly message?: Command | undefined
}

type Rules = Pick<Actuator, 'on' | 'off' | 'setPoint' | 'failSafe'> & Partial<Pick<Actuator, 'holdSeconds'>>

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
  const isNew = desired && !isSameState(desired, state.message)
  return { answeredMs: nowMs, isSilent: false, message: isNew ? desired : state.message }
}

/** A new value within one state must not restart holdSeconds, which would delay the real change. */
function isSameState({ kind, payload, heldTemplate }: Command, before: Command | undefined): boolean {
  if (kind === 'event') return false
  return payload === before?.payload || (heldTemplate !== undefined && heldTemplate === before?.heldTemplate)
}

export function applyTimeout(
  { failSafe }: Rules,
  state: DeviceState,
  nowMs: number,
  device: string,
): DeviceState {
  if (!failSafe || state.isSilent || nowMs - state.answeredMs < failSafe.afterSeconds * 1000) return state
  return {
    ...state,
    isSilent: true,
    message: { payload: fillPayload(failSafe.payload, device, null), kind: 'failSafe' },
  }
}

/** Returns undefined between the two thresholds, and for a class that neither command names. */
function toCommand(
  { on, off, setPoint, holdSeconds }: Rules,
  prediction: DevicePrediction,
): Command | undefined {
  const { level, name, device, timeMs, details } = prediction
  if (setPoint) {
    const { minimum = -Infinity, maximum = Infinity, payload = '{value}' } = setPoint
    return {
      payload: fillPayload(payload, device, Math.min(maximum, Math.max(minimum, level))),
      kind: 'state',
    }
  }
  if (!on || !off) {
    const time = new Date(timeMs).toISOString()
    return { payload: JSON.stringify({ device, time, value: level, class: name, ...details }), kind: 'event' }
  }
  const template = choosePayload({ on, off }, prediction)
  if (template === undefined) return undefined
  // Two states with one payload differ only in their value.
  const isHeld = Boolean(holdSeconds) && template.includes('{value}') && on.payload !== off.payload
  return {
    payload: fillPayload(template, device, level),
    kind: 'state',
    ...(isHeld && { heldTemplate: template }),
  }
}

type Switch = NonNullable<Rules['on']>

function choosePayload(
  { on, off }: { on: Switch; off: Switch },
  { level, name }: Prediction,
): string | undefined {
  if ('class' in on ? name === on.class : level >= on.level) return on.payload
  return ('class' in off ? name === off.class : level < off.level) ? off.payload : undefined
}
