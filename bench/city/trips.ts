/* Plans trips with the application's routing, and drives them through the speeds that were then measured. */
import { sum, sumBy } from '#util/sum.ts'
import { Random } from '#training/random.ts'

import type { CityMap } from '../../examples/city/app/city-map.ts'
import type { Prediction } from '../../examples/city/app/prediction.ts'
import { planRoute, type Trip } from '../../examples/city/app/routes.ts'
import type { Readings } from './predict.ts'

/** Returns what a planner knows at the end of a minute. */
export type Planner = (minute: number) => readonly Prediction[]

const MIN_DISTANCE_METERS = 1200
const TRIPS_PER_MINUTE = 10
const DEPARTURE_MINUTES = 10
/** Trips are planned from 07:30 to 18:30, so that each has a full window and ends within the day. */
const FIRST_MINUTE = 30
const HOURS = 11

export interface TripSettings {
  /** The same seed gives the same trips. */
  readonly seed: number
  /** A fraction of the speed limit that replaces lower measured speeds. */
  readonly minimumSpeed: number
}

/** Returns the mean seconds of a trip for each hour. */
export function measureTrips(
  map: CityMap,
  readings: Readings,
  planner: Planner,
  { seed, minimumSpeed }: TripSettings,
): number[] {
  const trips = map.junctions.flatMap((from) =>
    map.junctions
      .filter((to) => Math.abs(to.x - from.x) + Math.abs(to.y - from.y) >= MIN_DISTANCE_METERS)
      .map((to): Trip => ({ from: from.name, to: to.name })),
  )
  const freeFlow = new Map(map.segments.map(({ name, freeFlowSeconds }) => [name, freeFlowSeconds]))
  const random = new Random(seed)
  const order = Uint32Array.from(trips.keys())
  return Array.from({ length: HOURS }, (_, hour) => {
    let seconds = 0
    for (let minute = FIRST_MINUTE + 60 * hour; minute < FIRST_MINUTE + 60 * (hour + 1); minute++) {
      const known = planner(minute)
      const departure = 60 * (minute + 1 + DEPARTURE_MINUTES)
      random.shuffle(order)
      for (const index of order.subarray(0, TRIPS_PER_MINUTE)) {
        const { segments } = planRoute(map, known, trips[index] as Trip)
        const pass = (time: number, name: string): number =>
          drive(time, freeFlow.get(name) ?? NaN, (at) =>
            Math.max(readings.get(name)?.[at]?.['speed'] ?? 1, minimumSpeed),
          )
        seconds += segments.reduce(pass, departure) - departure
      }
    }
    return seconds / (60 * TRIPS_PER_MINUTE)
  })
}

/** Returns the second at which a vehicle leaves a segment. It moves at each minute's speed, a fraction of the limit. */
export function drive(
  entered: number,
  freeFlowSeconds: number,
  getSpeed: (minute: number) => number,
): number {
  let time = entered
  let remaining = freeFlowSeconds
  for (let minute = Math.floor(entered / 60); ; minute++) {
    const speed = getSpeed(minute)
    const end = 60 * (minute + 1)
    if (remaining <= speed * (end - time)) return time + remaining / speed
    remaining -= speed * (end - time)
    time = end
  }
}

/** Trips of the same hour meet the same jams, so the error is computed from the hours' means, not from the trips. */
export function summarize(hours: readonly number[]): { mean: number; standardError: number } {
  const mean = sum(hours) / hours.length
  const variance = sumBy(hours, (value) => (value - mean) ** 2) / (hours.length - 1)
  return { mean, standardError: Math.sqrt(variance / hours.length) }
}
