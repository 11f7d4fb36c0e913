import { expect, it } from 'vitest'
import { storesClassWeights } from '#federation/coordinator/campaign/training-settings.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { aCampaign, anObservation } from '../testing/builders.ts'
import { buildCampaignPlan } from './plan.ts'

const BALANCED = { classWeights: 'Balanced' }
const OLD = { hasOldDefaults: true } as const

it.each([
  { written: {}, stores: false },
  { written: BALANCED, stores: true },
  { written: BALANCED, origin: OLD, stores: false },
  { written: { ...BALANCED, storeClassWeights: false }, stores: false },
  { written: { ...BALANCED, storeClassWeights: true }, stores: true, asks: true },
  { written: { ...BALANCED, storeClassWeights: true }, origin: OLD, stores: true, asks: true },
])('stores weights for $written and $origin: $stores', ({ written, origin, stores, asks }) => {
  const campaign = aCampaign({ training: { loss: { type: 'SoftmaxCrossEntropy' }, ...written } }, origin)
  const parts = { round: undefined, nodes: [], tiers: [] }
  const plan = validateCampaignPlan(buildCampaignPlan(anObservation({ campaign }), parts))
  expect(storesClassWeights(plan)).toBe(stores)
  // Sites approve these settings, so the default must not change them.
  expect(JSON.parse(plan.training.local.evaluation ?? '')).toEqual({
    minimumSamples: 20,
    ...(asks && { also: ['auc'], storesClassWeights: true }),
  })
})
