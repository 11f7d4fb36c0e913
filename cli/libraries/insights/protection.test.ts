import { expect, it } from 'vitest'
import { describeProtection } from './protection.ts'
import { at, campaign } from './testing/objects.ts'

const round = { round: 1, updates: 3, wanted: 3, samples: 0, evaluations: 3, metrics: {}, completedAt: at(0) }
const guarantee = {
  type: 'Nodes',
  spentEpsilon: 1.6,
  spentRounds: 1,
  epsilon: 8,
  delta: 0.000001,
  noiseMultiplier: 3.109375,
}
const summed = { state: 'Summed', members: 5, counted: 5, clampedValues: 4 }

it.each([
  ['nothing without protection', { history: [round] }, []],
  [
    'the epsilon spent, and only the norm under a guarantee',
    { privacy: { guarantee }, history: [{ ...round, clipping: { norm: 0.25 } }] },
    [
      'guarantee Nodes: epsilon 1.6 of 8 spent (delta 0.000001, noise multiplier 3.11)',
      'round 1: clipping norm 0.25',
    ],
  ],
  [
    'clipped updates and capped weights',
    { history: [{ ...round, clipping: { norm: 0.5, clipped: 2, capped: 1 } }] },
    ['round 1: clipping norm 0.5, 2 of 3 updates clipped, 1 of 3 weights capped'],
  ],
  [
    'groups and the changes that they cut off',
    { privacy: { secureAggregation: { groups: [summed, summed], ungrouped: 0 } } },
    ['secure aggregation, groups: 2 Summed; 8 changes exceeded maxChange and were cut off'],
  ],
  [
    'an accuracy that is mostly noise',
    { history: [{ ...round, metrics: { accuracy: 1 }, metricError: 1 }] },
    ['the accuracy is mostly noise, so until and BestRound act on chance'],
  ],
  [
    'nothing about a usable accuracy',
    { history: [{ ...round, metrics: { accuracy: 1 }, metricError: 0.03 }] },
    [],
  ],
])('describes %s', (_title, status, phrases) => {
  expect(describeProtection({ ...campaign().status, ...status })).toEqual(phrases)
})
