/* Measures routes and alerts on one simulated day. */
import { buildMap } from '../../examples/city/generated-files.ts'
import { readSegmentDays } from '../../examples/city/messages.ts'
import { MINUTES_PER_DAY } from '../../examples/traffic/history.ts'
import { readIncidents } from '../../examples/traffic/incidents.ts'
import { type AlarmCounts, countAlarms } from './alarms.ts'
import { predictDay, type Readings, toPrediction } from './predict.ts'
import { measureTrips, type Planner } from './trips.ts'

export type PlannerName = 'freeFlow' | 'usual' | 'present' | 'forecast' | 'cappedFreeFlow' | 'cappedForecast'

export interface DayResult {
  /** Each hour's mean seconds per trip. */
  readonly hours: Readonly<Record<PlannerName, readonly number[]>>
  readonly alarms: AlarmCounts
}

/** The capped trips move at a tenth of the limit or more, which shows how much of a gain comes from standstills. */
const WALKING_PACE = 0.1

export async function measureDay(day: number, folder: string, models: string): Promise<DayResult> {
  const readings: Readings = new Map(
    readSegmentDays(day, folder).map(({ segment, getReading }) => [
      segment.name,
      Array.from({ length: MINUTES_PER_DAY }, (_, minute) => getReading(minute)),
    ]),
  )
  const forecasts = await predictDay(models, 'congestion', readings)
  const freeFlow: Planner = () => []
  const forecast: Planner = (minute) => forecasts[minute] ?? []
  const fromColumn =
    (column: string): Planner =>
    (minute) =>
      [...readings].map(([segment, own]) => toPrediction(segment, minute, own[minute]?.[column] ?? NaN))
  const measure = (planner: Planner, minimumSpeed = 0): number[] =>
    measureTrips(buildMap(), readings, planner, { seed: day, minimumSpeed })
  return {
    hours: {
      freeFlow: measure(freeFlow),
      usual: measure(fromColumn('usual_slowdown')),
      present: measure(fromColumn('slowdown')),
      forecast: measure(forecast),
      cappedFreeFlow: measure(freeFlow, WALKING_PACE),
      cappedForecast: measure(forecast, WALKING_PACE),
    },
    alarms: countAlarms(await predictDay(models, 'incidents', readings), readIncidents(day, folder)),
  }
}
