/*
 * Builds the forecast samples: ten minutes of history for a road segment and its neighbors, labeled with the segment's
 * congestion ten minutes later. Each node sees only its own district. A whole day is held out as the test set, so that
 * test and training samples never overlap in time.
 */
import { Random } from '#training/random.ts'

import { checkNodes, type PreparedData, type PrepareRequest, toShuffled, writePrepared } from '../prepared.ts'
import {
  DAYS,
  DISTRICTS,
  type Measurements,
  MINUTES_PER_DAY,
  readDay,
  readSegments,
  type Segment,
} from './history.ts'
import { HISTORY_MINUTES, classifyCongestion, computeServiceLevel } from './level.ts'

const AHEAD_MINUTES = 10
/** The label is a five-minute average, because a single minute mostly reflects the traffic light phase. */
const AROUND_MINUTES = 2
/** Sampling interval, long enough that consecutive samples of a segment barely overlap. */
const EVERY_MINUTES = 20
const TEST_DAYS = 1
const SPLIT_STREAM = 102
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

export interface Place {
  readonly segments: readonly Segment[]
  readonly segment: Segment
  readonly index: number
}

export function prepare(request: PrepareRequest): PreparedData {
  checkNodes(request.nodes)
  if (request.nodes.length !== DISTRICTS.length) {
    throw new RangeError(`${request.nodes.length} nodes: expected ${DISTRICTS.length}, one for each district`)
  }
  const testDays = chooseTestDays(request.seed)
  const segments = readSegments()
  const test: string[] = []
  const nodes = DISTRICTS.map((): string[] => [])
  for (const day of DAYS) {
    const measurements = readDay(day, segments)
    for (const { district, row } of generateSamples(measurements, segments)) {
      const target = testDays.has(day) ? test : nodes[DISTRICTS.findIndex((name) => name === district)]
      target?.push(row)
    }
  }
  return writePrepared(request, buildHeader(), { test, nodes })
}

function chooseTestDays(seed: number): Set<number> {
  return new Set<number>(toShuffled(DAYS, new Random(seed, SPLIT_STREAM)).slice(0, TEST_DAYS))
}

/** The model's input is [batch, series, minutes], so columns are grouped by series, oldest minute first. */
function buildHeader(): string {
  const minutes = Array.from({ length: HISTORY_MINUTES }, (_, index) => HISTORY_MINUTES - 1 - index)
  return [...SERIES.flatMap((series) => minutes.map((ago) => `${series}_${ago}`)), 'level'].join(',')
}

export function* generateSamples(
  measurements: Measurements,
  segments: readonly Segment[],
): Generator<{ district: string; row: string }> {
  const last = MINUTES_PER_DAY - AHEAD_MINUTES - AROUND_MINUTES
  for (let now = HISTORY_MINUTES - 1; now < last; now += EVERY_MINUTES) {
    for (const [index, segment] of segments.entries()) {
      const place = { segments, segment, index }
      const row = [
        ...buildFeatures(measurements, place, now),
        levelAt(measurements, place, now + AHEAD_MINUTES),
      ]
      yield { district: segment.district, row: row.join(',') }
    }
  }
}

function buildFeatures(measurements: Measurements, place: Place, now: number): string[] {
  return getSeries(measurements, place).flatMap((value) =>
    Array.from({ length: HISTORY_MINUTES }, (_, step) =>
      String(Math.round(1000 * value(now - HISTORY_MINUTES + 1 + step)) / 1000),
    ),
  )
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

function levelAt(measurements: Measurements, place: Place, minute: number): number {
  return classifyCongestion(...lastMinutes(measurements, place, minute + AROUND_MINUTES))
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
  const count = 2 * AROUND_MINUTES + 1
  const places = Array.from(
    { length: count },
    (_, step) => (last - count + 1 + step) * segments.length + index,
  )
  const values = (series: Float64Array): number[] => places.map((at) => series[at] ?? 0)
  return [values(speed), values(density)]
}
