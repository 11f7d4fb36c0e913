import { expect, it } from 'vitest'
import { CampaignState, EvaluationSummary, ModelState } from '#federation/wire/generated/tributary.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import { findRelapse, findRivalObjection } from './rival.ts'

const POOR = EvaluationSummary.fromPartial({
  round: 5,
  comparison: { nodes: 4, samples: 2000, metrics: { accuracy: 0.75, loss: 0.6 }, base: { accuracy: 0.1 } },
})
const GOOD = { campaign: 'other', metrics: { accuracy: 0.83 } }
const BASE = { ...GOOD, version: 1 }
const PERSONAL = [{ node: 'a', version: 1, personal: { round: 9 } }]
const personalization = { type: 'LocalParameters', localParameters: { names: ['head.*'] } }

it.each([
  {
    name: 'a version that another campaign has published meanwhile',
    versions: [{ ...GOOD, version: 2 }],
    version: 2,
  },
  {
    name: 'such a version that was rolled back',
    versions: [{ ...GOOD, version: 2 }],
    rollout: { refused: [2] },
  },
  {
    name: 'such a version that is no better',
    versions: [{ version: 2, metrics: { accuracy: 0.76, loss: 0.1 } }],
  },
  { name: 'its own earlier round', versions: [{ ...GOOD, version: 2, campaign: 'uid-round' }] },
  { name: 'the base version, which the nodes have scored', versions: [BASE] },
  { name: 'a base version that is served personalized', versions: [BASE], agents: PERSONAL, version: 1 },
  {
    name: 'that version, if it is personalized too',
    versions: [BASE],
    agents: PERSONAL,
    spec: { personalization },
  },
])('compares a poor result with $name', ({ name: _name, spec, version, ...state }) => {
  const lineage = ModelState.fromPartial(state)
  const model = { uid: 'model', admitted: 'Yes' as const, message: '', agents: lineage.agents, lineage }
  expect(findRivalObjection({ campaign: aCampaign(spec), model }, POOR, 1)?.details?.scores).toEqual(
    version && { metric: 'accuracy', value: 0.75, base: 0.83, baseVersion: version },
  )
})

it.each([
  { name: 'a collapse', accuracy: 0.6, base: 0.83 },
  { name: 'noise', accuracy: 0.82 },
  { name: 'harder samples', accuracy: 0.6, again: { nodes: 4, base: { accuracy: 0.61 } } },
  { name: 'easier samples', accuracy: 0.82, again: { nodes: 2, base: { accuracy: 0.95 } }, base: 0.95 },
  {
    name: 'few nodes that evaluate it again',
    accuracy: 0.6,
    again: { nodes: 1, base: { accuracy: 0.61 } },
    base: 0.83,
  },
  { name: 'a campaign without a version', accuracy: 0.6, publishedRound: 0 },
])('compares a round with the published one: $name', ({ accuracy, again, base, publishedRound = 3 }) => {
  const lineage = ModelState.fromPartial({ versions: [{ ...GOOD, version: 4 }] })
  const model = { uid: 'model', admitted: 'Yes' as const, message: '', agents: [], lineage }
  const scores = { samples: 400, metrics: { accuracy } }
  const comparison = {
    ...scores,
    nodes: 4,
    base: { accuracy: 0.5 },
    published: again && { ...scores, ...again },
  }
  const found = findRelapse(
    { campaign: aCampaign({ publish: 'EveryRound' }), model },
    EvaluationSummary.fromPartial({ round: 20, metrics: { accuracy }, comparison }),
    CampaignState.fromPartial({ publishedRound, publishedVersion: 4 }),
  )
  expect(found?.details?.scores).toEqual(
    base && { metric: 'accuracy', value: accuracy, base, baseVersion: 4 },
  )
})
