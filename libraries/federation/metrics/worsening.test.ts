import { expect, it } from 'vitest'
import { type ComparedScores, findWorsening } from './worsening.ts'

type Pairs = Record<string, [base: number, result: number]>

function compare(samples: number, pairs: Pairs, more: Partial<ComparedScores> = {}): ComparedScores {
  const pick = (side: 0 | 1) =>
    Object.fromEntries(Object.entries(pairs).map(([name, pair]) => [name, pair[side]]))
  return { samples, base: pick(0), metrics: pick(1), ...more }
}

const SEEN = { wasTrainedOn: true, baseline: { accuracy: 0.6, balancedAccuracy: 0.5 } }
const RARE: Pairs = { accuracy: [0.98, 0.9], balancedAccuracy: [0.8, 0.86], loss: [0.06, 0.3] }

it.each<[string, ComparedScores, string | undefined]>([
  ['a collapse', compare(320, { accuracy: [0.92, 0.25], loss: [0.2, 2] }), 'accuracy'],
  ['a collapse on few samples', compare(20, { accuracy: [0.92, 0.25] }), 'accuracy'],
  ['a collapse in percent', compare(100, { accuracy: [92, 25] }), 'accuracy'],
  ['five times the loss', compare(60, { accuracy: [0.971, 0.971], loss: [0.2, 1] }), 'loss'],
  ['75 times the loss and one more hit', compare(200, { accuracy: [0.97, 0.975], loss: [0.2, 15] }), 'loss'],
  ['twice the squared error', compare(100, { loss: [1, 2], meanSquaredError: [4, 8] }), 'loss'],
  [
    'a lost rare class',
    compare(5000, { accuracy: [0.995, 0.99], balancedAccuracy: [0.9, 0.5] }, { balancedSamples: 190 }),
    'balancedAccuracy',
  ],
  [
    'two misses in a rare class',
    compare(500, { balancedAccuracy: [0.9, 0.7] }, { balancedSamples: 19 }),
    undefined,
  ],
  ['one confident mistake', compare(200, { accuracy: [1, 0.995], loss: [0.002, 0.04] }), undefined],
  [
    'a near-perfect fit',
    compare(900, { meanSquaredError: [1e-5, 1e-4] }, { baseline: { meanSquaredError: 1 } }),
    undefined,
  ],
  ['three misses in ten samples', compare(10, { accuracy: [0.9, 0.6], loss: [0.3, 0.7] }), undefined],
  ['a small loss on many samples', compare(1e6, { accuracy: [0.91, 0.9], loss: [0.3, 0.33] }), undefined],
  [
    'an untrained base that guesses the majority',
    compare(999, { accuracy: [0.95, 0.8], loss: [0.69, 0.5] }),
    undefined,
  ],
  [
    'a guess after an overconfident model',
    compare(400, { accuracy: [0.83, 0.43], loss: [3.3, 0.9] }, { baseline: SEEN.baseline }),
    'accuracy',
  ],
  ['the same without a baseline', compare(400, { accuracy: [0.83, 0.43], loss: [3.3, 0.9] }), 'accuracy'],
  [
    'twice the loss with a slipped threshold',
    compare(
      2400,
      { accuracy: [0.835, 0.82], balancedAccuracy: [0.7, 0.83], loss: [0.36, 0.8] },
      { baseline: SEEN.baseline, balancedSamples: 1700 },
    ),
    'loss',
  ],
  ['an overconfident but better model', compare(300, { accuracy: [0.5, 0.9], loss: [0.69, 2] }), undefined],
  ["a trainer's negative loss", compare(300, { loss: [-10, -9] }), undefined],
  [
    'samples that the base knows by heart',
    compare(300, { accuracy: [1, 0.7], loss: [0.01, 0.7] }, SEEN),
    undefined,
  ],
  [
    'such samples, at the baseline',
    compare(300, { accuracy: [1, 0.6], loss: [0.01, 0.7] }, SEEN),
    'accuracy',
  ],
  ['a trade for a rare class without class weights', compare(900, RARE, { balancedSamples: 60 }), 'accuracy'],
  ['such samples, with a huge loss', compare(300, { accuracy: [0.97, 0.97], loss: [0.1, 15] }, SEEN), 'loss'],
  ['no metrics', compare(300, {}), undefined],
])('judges %s', (_name, scores, metric) => {
  expect(findWorsening(scores, false)?.metric).toBe(metric)
})

const BASELINE = { baseline: { accuracy: 0.95, balancedAccuracy: 0.5 }, balancedSamples: 8 }

it.each<[string, Pairs, Partial<ComparedScores>, string | undefined]>([
  ['the intended trade', RARE, BASELINE, undefined],
  [
    'a base that guesses the majority',
    { accuracy: [0.95, 0.6], balancedAccuracy: [0.5, 0.5], loss: [0.3, 0.7] },
    BASELINE,
    undefined,
  ],
  ['such a base on nodes without statistics', { accuracy: [0.95, 0.7], loss: [0.45, 0.6] }, {}, undefined],
  [
    'a huge loss after such a base',
    { accuracy: [0.95, 0.95], balancedAccuracy: [0.5, 0.5], loss: [0.3, 9] },
    BASELINE,
    'loss',
  ],
  [
    'a uniform guess after a good base',
    { accuracy: [0.9, 0.5], balancedAccuracy: [0.9, 0.5], loss: [0.2, 0.69] },
    BASELINE,
    'accuracy',
  ],
  ['the same on nodes without statistics', { accuracy: [0.9, 0.5], loss: [0.2, 0.69] }, {}, 'accuracy'],
])('with class weights, judges %s', (_name, pairs, more, metric) => {
  expect(findWorsening(compare(200, pairs, more), true)?.metric).toBe(metric)
})
