/*
 * Generates the messages of the simulated city's roadside controllers: one per minute and road segment. With the
 * DeviceProfile in sensors/, nodes turn these messages into the example's samples.
 */
import { MINUTES_PER_DAY, readDay, readSegments } from './history.ts'
import { SERIES, serviceAt, getSeries } from './samples.ts'

export interface Report {
  readonly district: string
  readonly segment: string
  /** Unix time. */
  readonly timeMs: number
  readonly message: Readonly<Record<string, number | string>>
}

const MINUTE_MS = 60_000

/** `beginMs` is the Unix time at which the day starts. It must be a multiple of 20 minutes to match the samples. */
export function* generateReports(day: number, beginMs: number): Generator<Report> {
  const segments = readSegments()
  const measurements = readDay(day, segments)
  const places = segments.map((segment, index) => ({ segments, segment, index }))
  const series = places.map((place) => getSeries(measurements, place))
  for (let minute = 0; minute < MINUTES_PER_DAY; minute++) {
    const timeMs = beginMs + minute * MINUTE_MS
    for (const place of places) {
      const values = SERIES.map((name, at) => [name, series[place.index]?.[at]?.(minute) ?? 0] as const)
      const service = serviceAt(measurements, place, minute)
      const message = { time: new Date(timeMs).toISOString(), ...Object.fromEntries(values), service }
      yield { district: place.segment.district, segment: place.segment.name, timeMs, message }
    }
  }
}
