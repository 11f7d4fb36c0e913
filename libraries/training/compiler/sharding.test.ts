import { describe, expect, it } from 'vitest'

import { readConfiguration, type TrainingConfigurationInput } from '../configuration.ts'
import { type StepProfile, splitRows, chooseShardCount } from './sharding.ts'

const LONG: StepProfile = { mixesRows: false, microseconds: 20_000, parameters: 10_000 }

const CASES: {
  name: string
  more: Partial<TrainingConfigurationInput>
  profile?: StepProfile
  want: number
}[] = [
  { name: 'one shard per thread', more: { threads: 3 }, want: 3 },
  { name: 'one shard for one thread', more: {}, want: 1 },
  { name: 'no more shards than rows', more: { threads: 8, batchSize: 5 }, want: 5 },
  {
    name: 'one shard for a short step',
    more: { threads: 2 },
    profile: { ...LONG, microseconds: 900 },
    want: 1,
  },
  {
    name: 'one shard for a step that is short relative to its parameter count',
    more: { threads: 2 },
    profile: { ...LONG, parameters: 2_000_000 },
    want: 1,
  },
  {
    name: 'several shards for a short step with explicit host updates',
    more: { threads: 2, update: 'Host' },
    profile: { ...LONG, microseconds: 900 },
    want: 2,
  },
  {
    name: 'one shard if the rows of a batch interact',
    more: { threads: 2 },
    profile: { ...LONG, mixesRows: true },
    want: 1,
  },
  {
    name: 'one shard with gradient clipping by norm',
    more: { threads: 2, gradientClipping: { type: 'Norm', maximum: 1 } },
    want: 1,
  },
  {
    name: 'several shards if the largest maximum turns clipping off',
    more: { threads: 2, gradientClipping: { type: 'Norm', maximum: 1e9 } },
    want: 2,
  },
  {
    name: 'one shard with differential privacy',
    more: { threads: 2, privacy: { clippingNorm: 1, noiseMultiplier: 1 } },
    want: 1,
  },
  { name: 'one shard with in-graph updates', more: { threads: 2, update: 'Graph' }, want: 1 },
  { name: 'one shard with several steps per call', more: { threads: 2, stepsPerCall: 4 }, want: 1 },
]

describe('chooseShardCount', () => {
  it.each(CASES)('chooses $name', ({ more, profile = LONG, want }) => {
    const configuration = readConfiguration({
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { type: 'SGD' },
      batchSize: 32,
      ...more,
    })
    expect(chooseShardCount(configuration, profile)).toBe(want)
  })
})

it.each([
  { rows: 32, shards: 2, want: [16, 16] },
  { rows: 10, shards: 4, want: [3, 3, 3, 1] },
  { rows: 3, shards: 2, want: [2, 1] },
  { rows: 1, shards: 3, want: [1, 0, 0] },
])('splits $rows rows across $shards shards as $want', ({ rows, shards, want }) => {
  expect(splitRows(rows, shards)).toEqual(want)
})
