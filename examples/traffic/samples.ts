/*
 * Writes each district's log: one row per minute and road segment, with the measurements of the segment and its
 * neighbors. A whole day is the test set, so that test and training samples never overlap in time.
 */
import type { PreparedData, PrepareRequest } from '../prepared.ts'
import {
  formatTime,
  type LogRow,
  type Measurements,
  MINUTES_PER_DAY,
  readDay,
  readSegments,
  type Segment,
  writeDistricts,
} from './history.ts'
import { computeServiceLevel } from './level.ts'

/** The level of service is a mean, because a single minute mostly reflects the traffic light phase. */
const MEAN_MINUTES = 5
const SCALES = { density: 1 / 60, flow: 1 / 10, limit: 1 / 13.89 }
export const SERIES = [
  'speed',
  'density',
  'entered',
  'left',
  'upstream_speed',
  'upstream_density',
  'downstream_speed',
  'downstream_density',
  'limit',
] as const
export const HEADER = ['time', 'day', 'segment', ...SERIES, 'service'].join(',')

export interface Place {
  readonly segments: readonly Segment[]
  readonly segment: Segment
  readonly index: number
}

export function prepare(request: PrepareRequest): PreparedData {
  return writeDistricts(request, HEADER, generateLog)
}

export function* generateLog(day: number): Generator<LogRow> {
  const segments = readSegments()
  const measurements = readDay(day, segments)
  const places = segments.map((segment, index) => ({ segments, segment, index }))
  const series = places.map((place) => getSeries(measurements, place))
  for (let minute = 0; minute < MINUTES_PER_DAY; minute++) {
    const time = formatTime(day, minute)
    for (const place of places) {
      const values = series[place.index]?.map((value) => Math.round(1000 * value(minute)) / 1000) ?? []
      // Rounding down keeps a value on its side of the thresholds between the levels.
      const service = Math.floor(10_000 * serviceAt(measurements, place, minute)) / 10_000
      yield {
        district: place.segment.district,
        row: [time, day, place.segment.name, ...values, service].join(','),
      }
    }
  }
}

/** Returns one function per series. Each function maps a minute to the value of its series. */
export function getSeries(measurements: Measurements, place: Place): ((minute: number) => number)[] {
  const { segments, segment, index } = place
  const at = (series: Float64Array, minute: number, where: number): number =>
    series[minute * segments.length + where] ?? 0
  const around = (series: Float64Array, minute: number, where: readonly number[]): number =>
    where.reduce((sum, one) => sum + at(series, minute, one), 0) / where.length
  const { speed, density, entered, left } = measurements
  return [
    (minute) => at(speed, minute, index),
    (minute) => at(density, minute, index) * SCALES.density,
    (minute) => at(entered, minute, index) * SCALES.flow,
    (minute) => at(left, minute, index) * SCALES.flow,
    (minute) => around(speed, minute, segment.upstream),
    (minute) => around(density, minute, segment.upstream) * SCALES.density,
    (minute) => around(speed, minute, segment.downstream),
    (minute) => around(density, minute, segment.downstream) * SCALES.density,
    () => segment.limit * SCALES.limit,
  ]
}

/** The numeric level of service over the last five minutes. */
export function serviceAt(measurements: Measurements, place: Place, minute: number): number {
  return computeServiceLevel(...lastMinutes(measurements, place, minute))
}

/** Returns the speeds and densities of the five minutes that end at `last`. */
function lastMinutes(
  { speed, density }: Measurements,
  { segments, index }: Place,
  last: number,
): [number[], number[]] {
  const count = MEAN_MINUTES
  const places = Array.from(
    { length: count },
    (_, step) => (last - count + 1 + step) * segments.length + index,
  )
  const values = (series: Float64Array): number[] => places.map((at) => series[at] ?? 0)
  return [values(speed), values(density)]
}
