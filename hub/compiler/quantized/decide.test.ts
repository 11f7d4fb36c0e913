import { expect, it } from 'vitest'
import type { QuantizationPlan } from '#federation/wire/generated/tributary.ts'
import { decideOffer } from './decide.ts'

it.each<[Record<string, [number, number]>, QuantizationPlan, string, boolean]>([
  [{ accuracy: [0.95, 0.93], loss: [1, 9] }, {}, 'Passed', true],
  [{ accuracy: [0.95, 0.929] }, {}, 'Failed', false],
  [{ accuracy: [0.95, 0.5] }, { offerUnevaluated: true }, 'Failed', false],
  [{ accuracy: [0.95, 0.9] }, { worseByAtMost: 0.05 }, 'Passed', true],
  [{ accuracy: [0.95, 0.949] }, { worseByAtMost: 0 }, 'Failed', false],
  [{ accuracy: [1, 1], meanIoU: [0.9, 0.5] }, {}, 'Failed', false],
  [{ r2: [0.999, 0.998], meanSquaredError: [1, 2] }, {}, 'Passed', true],
  [{ meanSquaredError: [200, 220] }, {}, 'Passed', true],
  [{ meanSquaredError: [200, 221] }, {}, 'Failed', false],
  [{ loss: [-2, -1.9] }, {}, 'Passed', true],
  [{ accuracy: [1, 1], macroF1: [0.9, 0.5] }, { metric: 'macroF1' }, 'Failed', false],
  [{ accuracy: [1, 1] }, { metric: 'auc' }, 'Unevaluated', false],
])('decides %j under %j: %s', (pairs, plan, state, offered) => {
  const pick = (side: 0 | 1) =>
    Object.fromEntries(Object.entries(pairs).map(([name, pair]) => [name, pair[side]]))
  const evaluation = { digest: 'form', nodes: 1, samples: 100, float32: pick(0), quantized: pick(1) }
  expect(decideOffer('form', { evaluation }, plan)).toMatchObject({ state, offered })
  expect(decideOffer('other', { evaluation }, plan)).toMatchObject({
    state: 'Unevaluated',
    offered: plan.offerUnevaluated ?? false,
  })
})

it('fails a form that lacks a metric which the float32 model has', () => {
  const evaluation = { digest: 'form', nodes: 1, samples: 100, float32: { r2: 0.9 }, quantized: {} }
  expect(decideOffer('form', { evaluation }, { offerUnevaluated: true })).toMatchObject({
    state: 'Failed',
    offered: false,
  })
})
