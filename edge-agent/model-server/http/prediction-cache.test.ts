import { expect, it } from 'vitest'

import { publish } from '../../testing/published-models.ts'
import { type CachedPrediction, PredictionCache } from './prediction-cache.ts'

const { manifest } = publish()

function prediction(samples = 1): CachedPrediction {
  const values = new Float64Array(samples)
  const predictions = [{ name: 'y', kind: 'number' as const, width: 1, values }]
  return { manifest, classes: undefined, classOutput: undefined, predictions }
}

it('keeps the last 10,000 predictions', () => {
  const cache = new PredictionCache()
  for (let id = 0; id <= 10_000; id++) cache.add(String(id), prediction())
  expect(['0', '1', '10000'].map((id) => cache.find(manifest, id) !== undefined)).toEqual([false, true, true])
})

it('evicts entries to stay within the size limit, and drops an entry that is larger than the limit', () => {
  const cache = new PredictionCache()
  for (const id of ['a', 'b', 'c']) cache.add(id, prediction(400_000))
  expect(['a', 'b', 'c'].map((id) => cache.find(manifest, id) !== undefined)).toEqual([false, true, true])
  cache.add('d', prediction(1_000_000))
  cache.add('e', prediction())
  expect(['c', 'd', 'e'].map((id) => cache.find(manifest, id) !== undefined)).toEqual([false, false, true])
})

it('keeps the latest prediction per request ID for a day', () => {
  let now = 0
  const cache = new PredictionCache(() => now)
  cache.add('a', prediction(1))
  cache.add('a', prediction(2))
  now = 86_399_999
  expect(cache.find(manifest, 'a')?.predictions[0]?.values).toHaveLength(2)
  now += 1
  expect(cache.find(manifest, 'a')).toBeUndefined()
})

it.each(['a', 'b', 'c'])('evicts in order after the feedback for %s', (scored) => {
  const cache = new PredictionCache()
  const ids = ['a', 'b', 'c', 'd', 'e']
  for (const id of ids.slice(0, 3)) cache.add(id, prediction(300_000))
  cache.forget(manifest, scored)
  for (const id of ids.slice(3)) cache.add(id, prediction(300_000))
  expect(ids.filter((id) => cache.find(manifest, id))).toEqual(ids.filter((id) => id !== scored).slice(1))
})
