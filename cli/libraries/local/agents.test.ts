import { expect, it } from 'vitest'
import { needsAgentsEarly } from './agents.ts'

const PLAIN = { participants: {} }

it.each([
  { name: 'an ordinary campaign', rounds: [PLAIN], model: {}, isEarly: false },
  { name: 'no campaign', rounds: [], model: {}, isEarly: true },
  {
    name: 'a minimum charge',
    rounds: [PLAIN, { participants: { minCharge: 20 } }],
    model: {},
    isEarly: true,
  },
  { name: 'personal models', rounds: [{ ...PLAIN, personalization: {} }], model: {}, isEarly: true },
  { name: 'a staged rollout', rounds: [PLAIN], model: { rollout: {} }, isEarly: true },
  { name: 'retraining', rounds: [PLAIN], model: { retraining: {} }, isEarly: true },
])('decides whether agents start at once in a folder with $name', ({ rounds, model, isEarly }) => {
  const folder = { rounds: rounds.map((spec) => ({ spec })), models: [{ spec: model }] }
  expect(needsAgentsEarly(folder as never)).toBe(isEarly)
})
