import { expect, it } from 'vitest'
import { City } from './city.ts'
import map from './map.json' with { type: 'json' }

const CURRENT = 1000
const OLD = 60_000

it.each([
  { versions: [1, 1], ages: [], state: 'waiting', road: 'missing', steps: [] },
  { versions: [1, 1], ages: [CURRENT], state: 'training', road: 'missing', steps: [0, 0] },
  { versions: [1, 2], ages: [CURRENT], state: 'training', road: 'missing', steps: [0, 4] },
  { versions: [2, 1], ages: [CURRENT, OLD], state: 'training', road: 'stale', steps: [4, 0] },
  { versions: [2, 2], ages: [CURRENT], state: 'live', road: 'free', steps: [] },
  { versions: [2, 2], ages: [CURRENT, OLD], state: 'silent', road: 'stale', steps: [] },
])('is $state with versions $versions after predictions of $ages ms', ({ versions, ages, ...want }) => {
  const city = new City(map, () => {})
  city.apply({ type: 'synced' }, 0)
  for (const ageMs of ages)
    for (const { name: device, district: node } of map.segments)
      for (const [index, dataset] of ['congestion', 'incidents'].entries()) {
        const prediction = { modelVersion: versions[index]!, timeMs: -ageMs, ageMs, values: [1] }
        const data = {
          dataset,
          device,
          node,
          stale: false,
          ...(versions[index] === 2 && { prediction }),
          actuators: [],
        }
        city.apply({ type: 'twin', data }, 0)
      }
  const { districts, roads, training } = city.getView({ from: 'A0', to: 'E4' }, 0)
  const steps = training ? [training.forecast, training.detector] : []
  expect(districts[0]?.isWatched).toBe(versions[1] === 2 && ages.at(-1) === CURRENT)
  expect({ state: districts[0]?.state, road: roads[0]?.state, steps }).toEqual(want)
})
