import { expect, it } from 'vitest'

import type { DataDescription } from '#training/data/data-description.ts'

import { publish } from '#edge-agent/testing/published-models.ts'
import { masksMatch, NO_CLASS } from './masks.ts'
import { PredictionDrift } from '#edge-agent/model-server/monitoring/prediction-drift.ts'
import { toPredictions } from './predictions.ts'

const DATA: DataDescription = {
  image: {
    height: 1,
    width: 3,
    channels: 1,
    layout: 'ChannelsFirst',
    interpolation: 'Bilinear',
    bitDepth: 8,
  },
  classes: ['road', 'car'],
  threshold: 0.5,
}

const predict = (shape: number[], values: ArrayLike<number>) =>
  toPredictions([{ name: 'y', type: 'float32', shape, data: Float32Array.from(values) }], DATA)

it.each([
  {
    name: 'channels first',
    shape: [2, 2, 1, 3],
    values: [1, 0, 0, 0, 1, 1, 0, 0, 1, 1, 1, 0],
    want: [0, 1, 1, 1, 1, 0],
  },
  { name: 'channels last', shape: [1, 1, 3, 2], values: [1, 0, 0, 1, NaN, 1], want: [0, 1, NO_CLASS] },
  { name: 'one probability', shape: [1, 1, 1, 3], values: [0.4, 0.6, NaN], want: [0, 1, NO_CLASS] },
  { name: 'no class axis', shape: [1, 1, 3], values: [0.9, 0.1, 0.9], want: [1, 0, 1] },
])('reduces scores with $name to a mask', ({ shape, values, want }) => {
  expect(predict(shape, values)).toEqual([
    { name: 'y', kind: 'mask', width: 3, values: Int16Array.from(want) },
  ])
})

it.each([
  { different: 5, want: true },
  { different: 6, want: false },
])('compares masks of 100 pixels of which $different differ', ({ different, want }) => {
  expect(masksMatch(new Int16Array(100), new Int16Array(100).fill(1, 0, different))).toBe(want)
})

it('measures drift on one pixel of each mask', () => {
  const { manifest } = publish()
  let day = 0
  const drift = new PredictionDrift({ file: '', now: () => day * 86_400_000, random: () => 0.5 })
  const add = (images: number, probability: number) =>
    drift.add({
      manifest,
      classOutput: 'y',
      predictions: predict([images, 1, 3], new Float32Array(3 * images).fill(probability)),
    })
  add(1, 0)
  day = 1
  add(999, 0)
  day = 2
  add(999, 1)
  expect(drift.getIndex(manifest)).toBeUndefined()
  add(1, 1)
  expect(drift.getIndex(manifest)).toBeGreaterThan(1)
})
