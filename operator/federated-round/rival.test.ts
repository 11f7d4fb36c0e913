import { expect, it } from 'vitest'
import { EvaluationSummary, ModelState } from '#federation/wire/generated/tributary.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import { findRivalObjection } from './rival.ts'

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
