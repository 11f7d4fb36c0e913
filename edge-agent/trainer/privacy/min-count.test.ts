import { expect, it } from 'vitest'

import { getEvaluationMinimum, limitReported, WITHHELD_EVALUATION } from './min-count.ts'

const evaluation = { minimumSamples: 20 }

it.each([
  ['training on a node', { holdoutFraction: 0.2, evaluation }, 0],
  ['an Evaluation task on a node', { holdoutFraction: 1, evaluation }, 20],
  ['training at a site', { holdoutFraction: 0.2, evaluation, minCount: 10 }, 10],
  ['training with privacy at a site', { holdoutFraction: 0.2, minCount: 10 }, 10],
  ['an Evaluation task at a site', { holdoutFraction: 1, evaluation, minCount: 10 }, 20],
])('in %s, a mean metric needs its minimum of samples', (_, job, minimum) => {
  expect(getEvaluationMinimum(job)).toBe(minimum)
})

const ratios = { values: { dice: { sum: 9, count: 10 } } }
const REPORTED = {
  samples: 10,
  metrics: { loss: 0.5 },
  statistics: {
    values: { confusion: { length: 4, indices: [], values: [9, 0, 0, 1] } },
    withheld: '',
    ratios,
  },
}

it.each([
  [undefined, REPORTED],
  [10, { ...REPORTED, statistics: { values: {}, withheld: 'NotSent', ratios } }],
  [11, WITHHELD_EVALUATION],
])("minCount %s limits a trainer's evaluation of 10 samples", (minCount, expected) => {
  expect(limitReported(REPORTED, minCount)).toEqual(expected)
})
