/* Turns one road segment's incident predictions into an alert. A single prediction may be noise, so it takes several. */
import { isUsable, type Prediction } from './prediction.ts'

export interface Alert {
  readonly segment: string
  /** The time of the prediction that raised it. */
  readonly sinceMs: number
  /** The segment has no current prediction, so the lane may be clear by now. */
  readonly isStale: boolean
}

export interface AlertState {
  readonly alert: Alert | undefined
  /** The time of the last prediction that was counted. */
  readonly timeMs: number
  /** Consecutive predictions that contradict the current state. */
  readonly contradictions: number
}

/** Consecutive predictions that raise an alert, and that end it. */
const STREAK = { raise: 2, end: 2 }
const INITIAL: AlertState = { alert: undefined, timeMs: -Infinity, contradictions: 0 }

/** A repeated prediction counts once. A stale or untrained one neither raises nor ends an alert. */
export function updateAlert(previous: AlertState | undefined, prediction: Prediction): AlertState {
  const state = previous ?? INITIAL
  const { device: segment, timeMs, value } = prediction
  const isStale = !isUsable(prediction)
  const alert = state.alert && { ...state.alert, isStale }
  if (isStale) return { ...state, alert, contradictions: 0 }
  if (timeMs === state.timeMs) return { ...state, alert }
  const isBlocked = value === 1
  const contradictions = isBlocked === (alert !== undefined) ? 0 : state.contradictions + 1
  if (contradictions < (isBlocked ? STREAK.raise : STREAK.end)) return { alert, timeMs, contradictions }
  return { alert: isBlocked ? { segment, sinceMs: timeMs, isStale } : undefined, timeMs, contradictions: 0 }
}
