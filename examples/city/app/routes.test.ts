import { describe, expect, it } from 'vitest'

import { buildMap } from '../generated-files.ts'
import { getLevel, type Prediction } from './prediction.ts'
import { planEmergencyRoute, planRoute } from './routes.ts'
import { formatRoute } from './web/text.ts'

const MAP = buildMap()
/** Along the northern edge. Every other route is two blocks longer. */
const TRIP = { from: 'A4', to: 'C4' }
const DIRECT = ['A4B4', 'B4C4']
const FREE_FLOW = planRoute(MAP, [], TRIP).seconds

/** Forecasts free flow, except for the changes. */
const forecast = (changes: Record<string, Partial<Prediction>> = {}): Prediction[] =>
  MAP.segments.map(({ name }) => ({
    device: name,
    value: 1,
    timeMs: 0,
    modelVersion: 2,
    isStale: false,
    ...changes[name],
  }))

describe('planRoute', () => {
  it('takes the direct road in free flow', () => {
    const route = planRoute(MAP, forecast(), TRIP)
    expect(route).toEqual({
      ...TRIP,
      segments: DIRECT,
      junctions: ['A4', 'B4', 'C4'],
      seconds: FREE_FLOW,
      withoutForecast: [],
      blocked: [],
    })
    expect(route.seconds).toBeCloseTo(600 / 13.89, -1)
  })

  it.each([
    ['1-3', '3-12'],
    ['Main Street', 'Bridge'],
  ])('takes the junctions from the map, whose roads are named %s and %s', (first, second) => {
    const road = { district: 'north', length: 100, freeFlowSeconds: 10, hasSignal: false }
    const junctions = ['1', '3', '12'].map((name, x) => ({ name, x, y: 0 }))
    const segments = [
      { ...road, name: first, from: '1', to: '3' },
      { ...road, name: second, from: '3', to: '12' },
    ]
    const route = planRoute({ junctions, segments, station: '1' }, [], { from: '1', to: '12' })
    expect(formatRoute(route)).toBe('1 → 3 → 12')
  })

  it('accepts a delay that is shorter than a detour, and adds it to the time', () => {
    const route = planRoute(MAP, forecast({ A4B4: { value: 1.5 }, B4C4: { value: 1.5 } }), TRIP)
    expect(route.segments).toEqual(DIRECT)
    expect(route.seconds).toBeCloseTo(1.5 * FREE_FLOW)
  })

  it('drives around a forecast jam', () => {
    const route = planRoute(MAP, forecast({ A4B4: { value: 5 }, B3B4: { value: 2 } }), TRIP)
    expect(route.segments).toEqual(['A4A3', 'A3B3', 'B3C3', 'C3C4'])
  })

  it.each([
    { name: 'stale', change: { isStale: true } },
    { name: 'untrained', change: { modelVersion: 1 } },
    { name: 'not a number', change: { value: NaN } },
  ])('assumes free flow, and says so, if a forecast is $name', ({ change }) => {
    const route = planRoute(MAP, forecast({ A4B4: { value: 5, ...change } }), TRIP)
    expect(route).toMatchObject({ segments: DIRECT, seconds: FREE_FLOW, withoutForecast: ['A4B4'] })
  })

  it('names every segment if there are no forecasts', () => {
    expect(planRoute(MAP, [], TRIP).withoutForecast).toEqual(DIRECT)
  })

  it('never expects to beat the speed limit', () => {
    expect(planRoute(MAP, forecast({ A4B4: { value: -3 } }), TRIP).seconds).toBe(FREE_FLOW)
  })

  it('finds the same times as the Floyd-Warshall algorithm', () => {
    const forecasts = forecast().map((one, index) => ({ ...one, value: 1 + ((index * 7) % 9) }))
    const names = MAP.junctions.map(({ name }) => name)
    const best = new Map(names.map((name) => [name + name, 0]))
    for (const [index, { name, freeFlowSeconds }] of MAP.segments.entries())
      best.set(name, freeFlowSeconds * forecasts[index]!.value)
    const get = (from: string, to: string): number => best.get(from + to) ?? Infinity
    const trips = names.flatMap((from) => names.map((to) => ({ from, to })))
    for (const via of names)
      for (const { from, to } of trips)
        best.set(from + to, Math.min(get(from, to), get(from, via) + get(via, to)))
    for (const trip of trips)
      expect(planRoute(MAP, forecasts, trip).seconds).toBeCloseTo(get(trip.from, trip.to))
  })

  it('rejects an unknown junction', () => {
    expect(() => planRoute(MAP, [], { from: 'A4', to: 'Z9' })).toThrow('junction "Z9": expected a junction')
  })
})

describe('planEmergencyRoute', () => {
  it('reaches the end of any blocked segment without using it', () => {
    for (const { name, to } of MAP.segments) {
      const route = planEmergencyRoute(MAP, forecast(), { incident: name, blocked: [] })
      expect(route).toMatchObject({ from: MAP.station, to, blocked: [] })
      expect(route.segments).not.toContain(name)
    }
  })

  it('avoids other blocked lanes, however slow the detour is', () => {
    const jams = forecast({ C0B0: { value: 10 }, C0D0: { value: 10 } })
    expect(planEmergencyRoute(MAP, jams, { incident: 'C3C2', blocked: [] }).segments).toEqual([
      'C0C1',
      'C1C2',
    ])
    const route = planEmergencyRoute(MAP, jams, { incident: 'C3C2', blocked: ['C0C1'] })
    expect(route.segments).not.toContain('C0C1')
  })

  it('names the blocked lane that it cannot avoid', () => {
    const route = planEmergencyRoute(MAP, forecast(), { incident: 'D0E0', blocked: ['E1E0'] })
    expect(route).toMatchObject({ segments: ['C0D0', 'D0E0'], blocked: ['D0E0'] })
    expect(route.seconds).toBeLessThan(60)
  })

  it('rejects an unknown segment', () => {
    expect(() => planEmergencyRoute(MAP, [], { incident: 'A0E4', blocked: [] })).toThrow('segment "A0E4"')
  })
})

it('names the level of a slowdown', () => {
  expect([0.9, 1.49, 1.5, 2.49, 2.5].map(getLevel)).toEqual(['free', 'free', 'slow', 'slow', 'jammed'])
})
