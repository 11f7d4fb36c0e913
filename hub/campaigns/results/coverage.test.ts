import { expect, it } from 'vitest'
import { addCoverage, isCovered } from './coverage.ts'

it.each([
  ['samples and a metric', true, { samples: 5, metrics: { loss: 1 } }],
  ['only a ratio', true, { samples: 5, metrics: {}, ratios: { iou: { sum: 1, count: 2 } } }],
  ['no samples', false, { samples: 0, metrics: { loss: 0 } }],
  ['no values', false, { samples: 5, metrics: {} }],
  [
    'a withheld result',
    false,
    { samples: 0, metrics: {}, statistics: { values: {}, withheld: 'TooFewSamples' } },
  ],
])('a node with %s is covered: %s', (_, expected, evaluation) => {
  expect(isCovered({ participant: 'a', ...evaluation })).toBe(expected)
})

it.each([
  ['accuracy', {}, true],
  ['macroF1', {}, false],
  ['macroF1', { classes: { length: 0, indices: [], values: [] } }, true],
  ['auc', { classes: { length: 0, indices: [], values: [] } }, false],
])('for %s, a node with the statistics %j is covered: %s', (metric, values, expected) => {
  const evaluation = {
    participant: 'a',
    samples: 5,
    metrics: { accuracy: 1 },
    statistics: { values, withheld: '' },
  }
  expect(isCovered(evaluation, metric)).toBe(expected)
})

it.each([
  ['some nodes were not asked', [2, 8], { loss: 1 }, { nodes: 2, eligible: 8 }],
  ['a node joined before a retry', [2, 2], { loss: 1 }, { nodes: 2, eligible: 3 }],
  ['all nodes are covered', [3, 3], { loss: 1 }, undefined],
  ['there is no metric', [0, 3], {}, undefined],
])('has the right coverage if %s', (_, [nodes = 0, population = 0], metrics, expected) => {
  const attempt = { population, participants: ['a', 'b', 'c'] }
  expect(addCoverage({ evaluations: 3, metrics }, nodes, attempt).coverage).toEqual(expected)
})
