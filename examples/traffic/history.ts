/*
 * Reads the simulated city's road segments, their neighbors and their per-minute measurements. All scales are fixed
 * constants, so every node encodes an observation the same way without seeing other nodes' data.
 */
import { join } from 'node:path'

import { Random } from '#training/random.ts'

import {
  checkNodes,
  getExampleDir,
  type PreparedData,
  type PrepareRequest,
  readLines,
  toShuffled,
  writePrepared,
} from '../prepared.ts'

export const DAYS = [1, 2, 3, 5] as const
export const MINUTES_PER_DAY = 720
export const DISTRICTS = ['northwest', 'northeast', 'southwest', 'southeast'] as const

const SPLIT_STREAM = 102
const FIRST_MINUTE = Date.UTC(2026, 2, 1, 7)

interface Road {
  readonly name: string
  readonly from: string
  readonly to: string
  readonly district: string
  /** Meters. */
  readonly length: number
  /** Meters per second. */
  readonly limit: number
  /** Whether it ends at a traffic signal. */
  readonly hasSignal: boolean
}

export interface Segment extends Road {
  /** Indices of the adjacent segments in the same district. If there are none, the segment's own index. */
  upstream: readonly number[]
  downstream: readonly number[]
}

/** One value for each minute and segment: `series[minute * segments + segment]`. */
export interface Measurements {
  /** Mean speed as a fraction of the speed limit; 1 if there were no vehicles. */
  readonly speed: Float64Array
  /** Vehicles per kilometer. */
  readonly density: Float64Array
  readonly entered: Float64Array
  readonly left: Float64Array
}

export const DATA = join(getExampleDir('traffic'), 'data')

export function readSegments(): Segment[] {
  const lines = readLines(join(DATA, 'segments.csv'), 'with header')
  const roads = lines.map((line) => {
    const [name = '', from = '', to = '', length, limit, signals, , , district = ''] = line.split(',')
    return {
      name,
      from,
      to,
      district,
      length: Number(length),
      limit: Number(limit),
      hasSignal: signals === '1',
    }
  })
  return roads.map((segment, place) => {
    const within = (accept: (other: Road) => boolean): number[] => {
      const found = roads.flatMap((other, at) =>
        other.district === segment.district && accept(other) ? [at] : [],
      )
      return found.length > 0 ? found : [place]
    }
    const upstream = within((other) => other.to === segment.from && other.from !== segment.to)
    const downstream = within((other) => other.from === segment.to && other.to !== segment.from)
    return { ...segment, upstream, downstream }
  })
}

export function readDay(day: number, segments: readonly Segment[], folder = DATA): Measurements {
  const empty = (fill = 0): Float64Array => new Float64Array(MINUTES_PER_DAY * segments.length).fill(fill)
  const measurements = {
    speed: empty(1),
    density: empty(),
    entered: empty(),
    left: empty(),
  }
  const places = new Map(segments.map(({ name }, place) => [name, place]))
  for (const line of readLines(join(folder, `day${day}.csv.gz`), 'with header')) {
    const [minute, name = '', speed, density, entered, left] = line.split(',')
    const place = places.get(name)
    const limit = segments[place ?? -1]?.limit
    if (place === undefined || limit === undefined) throw new Error(`day ${day}: unknown segment ${name}`)
    const at = Number(minute) * segments.length + place
    measurements.speed[at] = speed === '' ? 1 : Math.min(Number(speed) / limit, 1)
    measurements.density[at] = Number(density)
    measurements.entered[at] = Number(entered)
    measurements.left[at] = Number(left)
  }
  return measurements
}

export interface LogRow {
  readonly district: string
  readonly row: string
}

/** Gives each node three days of one district. The seed chooses the fourth day, which is the test set for all districts. */
export function writeDistricts(
  request: PrepareRequest,
  header: string,
  generateLog: (day: number) => Iterable<LogRow>,
): PreparedData {
  checkNodes(request.nodes)
  if (request.nodes.length === 0 || request.nodes.length > DISTRICTS.length) {
    throw new RangeError(
      `${request.nodes.length} nodes: expected 1 to ${DISTRICTS.length}, one for each district`,
    )
  }
  const [testDay] = toShuffled(DAYS, new Random(request.seed, SPLIT_STREAM))
  const test: string[] = []
  const nodes = request.nodes.map((): string[] => [])
  for (const day of DAYS) {
    for (const { district, row } of generateLog(day)) {
      const target = day === testDay ? test : nodes[DISTRICTS.findIndex((name) => name === district)]
      target?.push(row)
    }
  }
  return writePrepared(request, header, { test, nodes })
}

export function formatTime(day: number, minute: number): string {
  const time = new Date(FIRST_MINUTE + (day * 24 * 60 + minute) * 60_000)
  return time.toISOString().slice(0, 16).replace('T', ' ')
}
