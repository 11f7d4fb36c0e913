import { expect, it } from 'vitest'
import { CampaignState, EvaluationSummary } from '#federation/wire/generated/tributary.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import { findRelapse } from './scores.ts'

const UNTRAINED = { accuracy: 0.5, loss: 0.69 }
const scored = (round: number, accuracy: number, base = UNTRAINED) => ({
  round,
  comparison: {
    nodes: 4,
    samples: 400,
    metrics: { accuracy, loss: 1.1 - accuracy },
    base,
    baseline: { accuracy: 0.5 },
  },
})
const GOOD = scored(3, 0.95)
const OTHER = scored(3, 0.95, { accuracy: 0.6, loss: 0.68 })

it.each([
  { name: 'a collapse', accuracy: 0.6, state: { history: [GOOD] }, says: 'round 3 is 0.95' },
  {
    name: 'a collapse after the history has ended',
    accuracy: 0.6,
    state: { best: GOOD },
    says: 'round 3 is 0.95',
  },
  { name: 'noise', accuracy: 0.94, state: { history: [GOOD] } },
  { name: 'other samples, which may be harder', accuracy: 0.6, state: { history: [OTHER] } },
  { name: 'a guess on other samples', accuracy: 0.5, state: { history: [OTHER] }, says: 'round 3 is 0.95' },
  {
    name: 'a campaign without a version',
    accuracy: 0.6,
    state: { history: [GOOD], best: GOOD, publishedRound: 0 },
  },
])('compares a round with the published one: $name', ({ accuracy, state, says }) => {
  const hub = CampaignState.fromPartial({ publishedRound: 3, publishedVersion: 4, ...state })
  const { spec } = aCampaign({ publish: 'EveryRound' })
  const found = findRelapse(spec, EvaluationSummary.fromPartial(scored(20, accuracy)), hub)
  expect(found?.message.split('and that of ')[1]).toBe(says)
})
