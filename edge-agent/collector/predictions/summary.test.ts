import { expect, it } from 'vitest'

import { summarize } from './summary.ts'

it.each([
  { holds: undefined, scores: [0.25, 0.75], yes: 0.75 },
  { holds: 'Logits', scores: [0.25, 0.75], yes: 1 / (1 + Math.exp(-0.5)) },
  { holds: 'Probabilities', scores: [0.2, 0.75], yes: 0.75 },
  { holds: undefined, scores: [0.75], yes: 0.75 },
  { holds: 'Logits', scores: [Math.log(3)], yes: 0.75 },
] as const)('reports the probability of scores $scores that hold $holds', ({ holds, scores, yes }) => {
  const outputs = [
    { name: 'predict', data: ['yes'] },
    { name: 'y', data: scores },
  ]
  const facts = { model: 'a.b', modelVersion: 1, isAutoencoder: false, names: ['no', 'yes'], holds }
  expect(summarize(outputs, facts)).toMatchObject({
    probabilities: [
      ['yes', expect.closeTo(yes, 6)],
      ['no', expect.any(Number)],
    ],
  })
})

it('reports real probabilities beside the class that the weights have chosen', () => {
  const outputs = [
    { name: 'predict', data: ['yes'] },
    { name: 'y', data: [0.25, 0.75] },
  ]
  const facts = { model: 'a.b', modelVersion: 1, isAutoencoder: false, names: ['no', 'yes'] }
  expect(summarize(outputs, { ...facts, classWeights: [0.5, 6] })).toMatchObject({
    classes: ['yes'],
    probabilities: [
      ['no', expect.closeTo(0.8)],
      ['yes', expect.closeTo(0.2)],
    ],
  })
})
