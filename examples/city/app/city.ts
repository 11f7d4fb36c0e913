// The city as its twins describe it. Each road has a twin in the data set `congestion` and one in `incidents`.
import { type AlertState, updateAlert } from './alerts.ts'
import type { CityMap, RoadSegment } from './city-map.ts'
import { getLevel, isTrained, isUsable, type Prediction } from './prediction.ts'
import { planEmergencyRoute, planRoute, type Trip } from './routes.ts'
import type { Twin, TwinEvent, TwinKey } from './twins.ts'
import type { DistrictView, RoadView, TrainingView, View } from './view.ts'

/** Ten simulated minutes. By then, the time that a forecast was for has passed. */
const MAX_AGE_MS = 20_000

interface Entry {
  readonly twin: Twin
  /** When the prediction was made, on this machine's clock, which may differ from the hub's. */
  readonly madeMs: number
}

const toKey = ({ dataset, device }: Omit<TwinKey, 'node'>): string => `${dataset}/${device}`

export class City {
  readonly map: CityMap
  readonly #log: (line: string) => void
  readonly #entries = new Map<string, Entry>()
  readonly #alerts = new Map<string, AlertState>()
  /** Twins of an earlier connection that the current one has not repeated yet. */
  #unconfirmed = new Set<string>()
  #problem: string | undefined = 'the application is connecting to the twins API'

  constructor(map: CityMap, log: (line: string) => void) {
    this.map = map
    this.#log = log
  }

  apply(event: TwinEvent, nowMs: number): void {
    switch (event.type) {
      case 'reset':
        this.#unconfirmed = new Set(this.#entries.keys())
        return
      case 'synced':
        for (const key of this.#unconfirmed) this.#entries.delete(key)
        this.#setProblem(undefined)
        return
      case 'twin':
        this.#store(event.data, nowMs)
        return
      case 'removed':
        if (this.#entries.get(toKey(event.data))?.twin.node === event.data.node)
          this.#entries.delete(toKey(event.data))
        return
      case 'lost':
        this.#setProblem(`the application cannot read the twins API (${event.data.message})`)
    }
  }

  /** Throws a RangeError if the map lacks a junction of the trip. */
  getView(trip: Trip, nowMs: number): View {
    const { map } = this
    const forecasts = map.segments.flatMap(({ name }) => this.#predict('congestion', name, nowMs) ?? [])
    const alerts = [...this.#alerts.values()]
      .flatMap(({ alert }) => alert ?? [])
      .filter(({ segment }) => this.#entries.has(toKey({ dataset: 'incidents', device: segment })))
    const blocked = alerts.map(({ segment }) => segment)
    const usual = planRoute(map, [], trip).segments
    const usualMap = { ...map, segments: map.segments.filter(({ name }) => usual.includes(name)) }
    const districts = [...Map.groupBy(map.segments, ({ district }) => district)]
      .sort(([a], [b]) => a.localeCompare(b))
      .map(([name, roads]) => this.#describeDistrict(name, roads, nowMs))
    return {
      problem: this.#problem,
      roads: map.segments.map((segment) => this.#describeRoad(segment, nowMs)),
      districts,
      training: describeTraining(districts),
      incidents: alerts.map((alert) => ({
        ...alert,
        isStale: alert.isStale || (this.#predict('incidents', alert.segment, nowMs)?.isStale ?? true),
        route: planEmergencyRoute(map, forecasts, { incident: alert.segment, blocked }),
      })),
      route: planRoute(map, forecasts, trip),
      usualRoute: planRoute(usualMap, forecasts, trip),
    }
  }

  #setProblem(problem: string | undefined): void {
    if (problem !== this.#problem) this.#log(problem ?? 'connected to the twins API')
    this.#problem = problem
  }

  #store(twin: Twin, nowMs: number): void {
    const key = toKey(twin)
    const old = this.#entries.get(key)
    const madeMs = nowMs - (twin.prediction?.ageMs ?? Infinity)
    // A road that has moved to another node has a twin on both.
    if (old && old.twin.node !== twin.node && old.madeMs > madeMs) return
    this.#entries.set(key, { twin, madeMs })
    this.#unconfirmed.delete(key)
    const road = this.map.segments.find(({ name }) => name === twin.device)
    if (!road) {
      if (!old) this.#log(`ignoring the twin ${JSON.stringify(key)}: the map has no such road`)
    } else if (twin.dataset === 'incidents') this.#updateAlert(twin.device, nowMs)
  }

  /** This is where a real application would call the control room. */
  #updateAlert(road: string, nowMs: number): void {
    const prediction = this.#predict('incidents', road, nowMs)
    if (!prediction) return
    const before = this.#alerts.get(road)
    const after = updateAlert(before, prediction)
    this.#alerts.set(road, after)
    if (after.alert && !before?.alert) this.#log(`alert: the lane of ${road} is blocked`)
  }

  #predict(dataset: string, device: string, nowMs: number): Prediction | undefined {
    const entry = this.#entries.get(toKey({ dataset, device }))
    if (!entry?.twin.prediction) return undefined
    const { modelVersion, timeMs, values, class: name } = entry.twin.prediction
    const value = dataset === 'incidents' ? Number(name === 'blocked') : (values?.[0] ?? Number.NaN)
    const isStale = this.#problem !== undefined || entry.twin.stale || nowMs - entry.madeMs > MAX_AGE_MS
    return { device, value, modelVersion, isStale, timeMs }
  }

  #describeRoad({ name, hasSignal }: RoadSegment, nowMs: number): RoadView {
    const twin = this.#entries.get(toKey({ dataset: 'congestion', device: name }))?.twin
    const forecast = this.#predict('congestion', name, nowMs)
    const signal = hasSignal ? twin?.actuators.find((actuator) => actuator.name === 'signals') : undefined
    const road = { name, plan: signal?.delivered, desiredPlan: signal?.desired }
    if (forecast && isUsable(forecast))
      return { ...road, state: getLevel(forecast.value), slowdown: forecast.value }
    const isStale = forecast && isTrained(forecast.modelVersion) ? forecast.isStale : twin?.stale
    return { ...road, state: isStale ? 'stale' : 'missing' }
  }

  #describeDistrict(name: string, roads: readonly RoadSegment[], nowMs: number): DistrictView {
    const twins = roads.flatMap(
      ({ name: device }) => this.#entries.get(toKey({ dataset: 'congestion', device }))?.twin ?? [],
    )
    const [forecast, detection] = ['congestion', 'incidents'].map((dataset) =>
      roads
        .flatMap((road) => this.#predict(dataset, road.name, nowMs) ?? [])
        .sort((a, b) => b.timeMs - a.timeMs)
        .at(0),
    )
    const state = getDistrictState(twins, [forecast, detection])
    return {
      name,
      state: this.#problem === undefined ? state : 'unknown',
      node: twins[0]?.node,
      isWatched: detection !== undefined && isUsable(detection),
      forecastVersion: forecast?.modelVersion,
      detectorVersion: detection?.modelVersion,
    }
  }
}

/** @param forecast the district's newest, as is `detection` */
function getDistrictState(
  twins: readonly Twin[],
  [forecast, detection]: readonly (Prediction | undefined)[],
): DistrictView['state'] {
  if (twins.some(({ stale }) => stale)) return 'unreachable'
  if (twins.length === 0) return 'waiting'
  // A road has a twin from its first reading on, but no prediction until the model is trained.
  if (!forecast || !detection) return 'training'
  if (forecast.isStale || detection.isStale) return 'silent'
  return isUsable(forecast) && isUsable(detection) ? 'live' : 'training'
}

function describeTraining(districts: readonly DistrictView[]): TrainingView | undefined {
  if (!districts.some(({ state }) => state === 'training')) return undefined
  const count = (isDone: (district: DistrictView) => boolean): number => districts.filter(isDone).length
  return {
    forecast: count(({ forecastVersion }) => isTrained(forecastVersion)),
    detector: count(({ detectorVersion }) => isTrained(detectorVersion)),
  }
}
