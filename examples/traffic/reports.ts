/*
 * What controllers at the roadside of the simulated city report: one message a minute for each road segment. With the manifests in
 * sensors/ nodes cut the samples of the example from them.
 */
import { MINUTES_A_DAY, readDay, readSegments } from './history.ts'
import { SERIES, serviceAt, seriesOf } from './samples.ts'

export interface Report {
  readonly district: string
  readonly segment: string
  /** Unix time. */
  readonly timeMs: number
  readonly message: Readonly<Record<string, number | string>>
}

const MINUTE_MS = 60_000

/** @param beginMs when the day begins, by Unix time; samples are those of the example where it is a full 20 minutes */
export function* reportsOf(day: number, beginMs: number): Generator<Report> {
  const segments = readSegments()
  const measurements = readDay(day, segments)
  const places = segments.map((segment, index) => ({ segments, segment, index }))
  const series = places.map((place) => seriesOf(measurements, place))
  for (let minute = 0; minute < MINUTES_A_DAY; minute++) {
    const timeMs = beginMs + minute * MINUTE_MS
    for (const place of places) {
      const values = SERIES.map((name, at) => [name, series[place.index]?.[at]?.(minute) ?? 0] as const)
      const service = serviceAt(measurements, place, minute)
      const message = { time: new Date(timeMs).toISOString(), ...Object.fromEntries(values), service }
      yield { district: place.segment.district, segment: place.segment.name, timeMs, message }
    }
  }
}
