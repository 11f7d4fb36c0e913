/* Sums the days up as rows of the performance page. The figures of single days are in the rows' full notes. */
import { row, type Row } from '#build/report/rows.ts'

import { sum } from '#util/sum.ts'
import type { DayResult, PlannerName } from './day.ts'
import { summarize } from './trips.ts'

type Days = readonly DayResult[]

const getHours = (days: Days, name: PlannerName): number[] => days.flatMap(({ hours }) => hours[name])

export function buildRows(days: Days): Row[] {
  const capped = compare(days, 'cappedFreeFlow', 'cappedForecast').percent.toFixed(1)
  const routes = (name: string, other: PlannerName, goal: number, extra = ''): Row => {
    const { percent, text } = compare(days, other)
    const byDay = days.map((day) => compare([day], other).percent.toFixed(1)).join(', ')
    const note = `${text}${extra}; by day: ${byDay} %`
    return row({
      name: `travel time saved by forecasts, against ${name}`,
      value: percent,
      unit: '%',
      goal,
      note,
    })
  }
  return [
    routes('free-flow times', 'freeFlow', 10, `, or ${capped} % if no vehicle is slower than walking pace`),
    routes('present speeds', 'present', 0),
    routes('each road’s usual speed', 'usual', 0),
    ...buildAlarmRows(days),
  ]
}

function compare(days: Days, other: PlannerName, own: PlannerName = 'forecast') {
  const ours = getHours(days, own)
  const theirs = getHours(days, other)
  const { mean, standardError } = summarize(theirs.map((seconds, hour) => seconds - (ours[hour] ?? NaN)))
  const total = summarize(theirs).mean
  const saved = `${mean.toFixed(1)} ± ${standardError.toFixed(1)} s saved`
  return {
    percent: (100 * mean) / total,
    text: `${(total - mean).toFixed(1)} s against ${total.toFixed(1)} s a trip, ${saved}`,
  }
}

function buildAlarmRows(days: Days): Row[] {
  const alarms = days.map((day) => day.alarms)
  const delays = alarms.flatMap((day) => day.delays).toSorted((one, other) => one - other)
  const incidents = sum(alarms.map((day) => day.incidents))
  const median = (delays[Math.floor(delays.length / 2)] ?? NaN).toFixed(1)
  const found = alarms.map((day) => day.delays.length)
  const falseAlarms = alarms.map((day) => day.falseAlarms)
  return [
    row({
      name: 'blocked lanes found',
      value: (100 * delays.length) / incidents,
      unit: '%',
      goal: 80,
      note: `${delays.length} of ${incidents}, after a median of ${median} minutes; by day: ${found.join(', ')}`,
    }),
    row({
      name: 'false alarms on 80 roads',
      value: sum(falseAlarms) / days.length,
      unit: 'a day',
      goal: 60,
      direction: 'atMost',
      note: `${Math.min(...falseAlarms)} to ${Math.max(...falseAlarms)} in 12 hours; by day: ${falseAlarms.join(', ')}`,
    }),
  ]
}
