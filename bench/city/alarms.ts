/* Compares the application's alerts with the lanes that the simulation blocked. */
import { type AlertState, updateAlert } from '../../examples/city/app/alerts.ts'
import type { Incident } from '../../examples/traffic/incidents.ts'
import type { Predictions } from './predict.ts'

export interface AlarmCounts {
  readonly incidents: number
  /** For each incident that was found: minutes from its start to the alert. */
  readonly delays: readonly number[]
  readonly falseAlarms: number
}

/** The minutes of the day at which an alert was raised and ended. */
interface Span {
  readonly segment: string
  readonly start: number
  end: number
}

/**
 * A blocked lane is found if its own segment has an alert at some time while it is blocked. Every other alert is a false
 * alarm, including one on a neighboring segment or one that comes after the lane has cleared.
 */
export function countAlarms(predictions: Predictions, incidents: readonly Incident[]): AlarmCounts {
  const alerts = listAlerts(predictions)
  const overlap = (alert: Span, { segment, start, end }: Incident): boolean =>
    alert.segment === segment && alert.start <= end && alert.end > start
  const delays = incidents.flatMap((incident) => {
    const first = alerts.find((alert) => overlap(alert, incident))
    return first ? [Math.max(0, first.start - incident.start)] : []
  })
  const falseAlarms = alerts.filter((alert) => !incidents.some((incident) => overlap(alert, incident))).length
  return { incidents: incidents.length, delays, falseAlarms }
}

function listAlerts(predictions: Predictions): Span[] {
  const states = new Map<string, AlertState>()
  const spans: Span[] = []
  for (const [minute, ofMinute] of predictions.entries()) {
    for (const prediction of ofMinute) {
      const { device: segment } = prediction
      const before = states.get(segment)
      const state = updateAlert(before, prediction)
      states.set(segment, state)
      if (Boolean(state.alert) === Boolean(before?.alert)) continue
      // A minute's prediction exists when the minute is over.
      const open = before?.alert && spans.findLast((span) => span.segment === segment)
      if (open) open.end = minute + 1
      else spans.push({ segment, start: minute + 1, end: Infinity })
    }
  }
  return spans
}
