import { expect, it, onTestFinished } from 'vitest'
import { isOlderRelease, OLDEST_SUPPORTED_RELEASE, RELEASE } from '#federation/releases.ts'
import { buildCampaignPlan } from '../federated-round/plan.ts'
import { aCampaign, anObservation } from '../testing/builders.ts'
import { NEW_FIELDS, planNeed } from './new-fields.ts'

it('lists only fields that came after the oldest supported release, and no later than this one', () => {
  const stale = [...NEW_FIELDS.training, ...NEW_FIELDS.serving].filter(
    ({ release }) => !isOlderRelease(OLDEST_SUPPORTED_RELEASE, release) || isOlderRelease(RELEASE, release),
  )
  expect(stale).toEqual([])
})

it.each([
  ['', {}],
  ['a', { need: { field: 'a', release: '0.9.0' } }],
  ['abc', { need: { field: 'b', release: '0.10.0' } }],
])('needs the newest release of the used fields %j', (used, expected) => {
  const fields = Object.entries({ a: '0.9.0', b: '0.10.0', c: '0.7.0' }).map(([field, release]) => ({
    field,
    release,
    isUsed: (spec: string) => spec.includes(field),
  }))
  expect(planNeed(fields, used)).toEqual(expected)
})

it("names the need in a campaign's plan only if the campaign uses the field", () => {
  const need = { field: 'spec.suspend', release: '99.0.0' }
  NEW_FIELDS.training.push({ ...need, isUsed: ({ campaign }) => campaign.suspend })
  onTestFinished(() => void NEW_FIELDS.training.pop())
  const parts = { round: undefined, nodes: [], tiers: [] }
  const plan = (suspend: boolean) =>
    buildCampaignPlan(anObservation({ campaign: aCampaign({ suspend }) }), parts)
  expect([plan(true).need, plan(false).need]).toEqual([need, undefined])
})
