/* Plans the fastest route from congestion forecasts, with Dijkstra's algorithm. Equal inputs give equal routes. */
import type { CityMap, RoadSegment } from './city-map.ts'
import { isUsable, MAX_SLOWDOWN, type Prediction } from './prediction.ts'

/** Names of two junctions. */
export interface Trip {
  readonly from: string
  readonly to: string
}

export interface Route extends Trip {
  readonly segments: readonly string[]
  /** The junctions in driving order, including the first and the last. */
  readonly junctions: readonly string[]
  /** The expected travel time, without waiting at blocked lanes. */
  readonly seconds: number
  /** Segments of the route whose forecast is missing, stale or untrained. Free flow is assumed for them. */
  readonly withoutForecast: readonly string[]
  /** Blocked segments of the route. Empty unless every route has one. */
  readonly blocked: readonly string[]
}

export interface Emergency {
  /** The segment that the vehicle is sent to. */
  readonly incident: string
  /** Other segments that are blocked. */
  readonly blocked: readonly string[]
}

/** Longer than any detour. */
const BLOCKED_SECONDS = 1e6

/** Plans a departure in ten minutes, the time that the forecasts are for. Without forecasts, it assumes free flow. */
export function planRoute(map: CityMap, forecasts: Iterable<Prediction>, trip: Trip): Route {
  return plan(map, forecasts, trip, new Set())
}

/**
 * Leads from the station to the end of the blocked segment, because the queue is at its start. Twins have no present
 * speeds, so the forecasts stand in for them.
 */
export function planEmergencyRoute(
  map: CityMap,
  forecasts: Iterable<Prediction>,
  { incident, blocked }: Emergency,
): Route {
  const segment = map.segments.find(({ name }) => name === incident)
  if (!segment) throw new RangeError(`segment ${JSON.stringify(incident)}: expected a segment of the map`)
  return plan(map, forecasts, { from: map.station, to: segment.to }, new Set([incident, ...blocked]))
}

function plan(
  map: CityMap,
  forecasts: Iterable<Prediction>,
  { from, to }: Trip,
  blocked: ReadonlySet<string>,
): Route {
  for (const junction of [from, to])
    if (!map.junctions.some(({ name }) => name === junction))
      throw new RangeError(`junction ${JSON.stringify(junction)}: expected a junction of the map`)
  const slowdowns = new Map<string, number>()
  for (const forecast of forecasts)
    if (isUsable(forecast))
      slowdowns.set(forecast.device, Math.min(Math.max(forecast.value, 1), MAX_SLOWDOWN))
  const getSeconds = ({ name, freeFlowSeconds }: RoadSegment): number =>
    freeFlowSeconds * (slowdowns.get(name) ?? 1)
  const getCost = (segment: RoadSegment): number =>
    getSeconds(segment) + (blocked.has(segment.name) ? BLOCKED_SECONDS : 0)
  const path = findCheapestPath(map, { from, to }, getCost)
  const segments = path.map(({ name }) => name)
  return {
    from,
    to,
    segments,
    junctions: [from, ...path.map((segment) => segment.to)],
    seconds: path.reduce((sum, segment) => sum + getSeconds(segment), 0),
    withoutForecast: segments.filter((name) => !slowdowns.has(name)),
    blocked: segments.filter((name) => blocked.has(name)),
  }
}

interface Path {
  readonly end: string
  readonly cost: number
  readonly segments: readonly RoadSegment[]
}

/** Searches the open paths linearly, which suits a map of 25 junctions. */
function findCheapestPath(
  map: CityMap,
  { from, to }: Trip,
  getCost: (segment: RoadSegment) => number,
): readonly RoadSegment[] {
  const outgoing = Map.groupBy(map.segments, (segment) => segment.from)
  const open = new Map<string, Path>([[from, { end: from, cost: 0, segments: [] }]])
  const settled = new Set<string>()
  while (open.size > 0) {
    const path = [...open.values()].reduce((best, other) => (other.cost < best.cost ? other : best))
    if (path.end === to) return path.segments
    open.delete(path.end)
    settled.add(path.end)
    for (const segment of outgoing.get(path.end) ?? []) {
      const cost = path.cost + getCost(segment)
      if (!settled.has(segment.to) && cost < (open.get(segment.to)?.cost ?? Infinity))
        open.set(segment.to, { end: segment.to, cost, segments: [...path.segments, segment] })
    }
  }
  throw new RangeError(`no road leads from ${from} to ${to}`)
}
