import { expect, it } from 'vitest'
import { EvaluationSummary, ModelState } from '#federation/wire/generated/tributary.ts'
import { aCampaign, anObservation } from '#operator/testing/builders.ts'
import { findRivalObjection, findRivalUid } from './rival.ts'

const ROWS = { nodes: 4, samples: 2000 }
const POOR = EvaluationSummary.fromPartial({
  round: 5,
  comparison: { ...ROWS, metrics: { accuracy: 0.75 }, base: { accuracy: 0.4 } },
})
const personalization = {
  type: 'LocalParameters',
  localParameters: { names: ['head.*'] },
  serve: 'Personalized',
}

it.each([
  { name: 'a campaign that ran at the same time', version: 2, isWithheld: true },
  { name: 'the campaign of the base version', version: 1, isWithheld: false },
  {
    name: 'a base version that is served personalized',
    version: 1,
    spec: { personalization },
    isWithheld: true,
  },
  { name: 'a campaign on another data set', version: 2, spec: { dataset: 'other' }, isWithheld: false },
  { name: 'a campaign on other rows', version: 2, rows: { samples: 1500 }, isWithheld: false },
])('compares a poor result with $name', ({ version, spec, rows, isWithheld }) => {
  const comparison = { round: 9, ...ROWS, ...rows, metrics: { accuracy: 0.83 } }
  const rival = aCampaign(spec, { status: { modelVersion: `v${version}`, comparison } })
  expect(findRivalObjection({ campaign: aCampaign(), rival }, POOR, 1)?.details?.scores).toEqual(
    isWithheld ? { metric: 'accuracy', value: 0.75, base: 0.83, baseVersion: version } : undefined,
  )
})

it.each([
  { campaigns: ['newer', 'older'], refused: [], rival: 'newer' },
  { campaigns: ['newer', 'older'], refused: [3], rival: 'older' },
  { campaigns: ['uid-round', 'older'], refused: [], rival: undefined },
])('finds the campaign of the served version: %j', ({ campaigns, refused, rival }) => {
  const versions = campaigns.map((campaign, index) => ({ campaign, version: 3 - index }))
  const { model, campaign } = anObservation()
  const lineage = ModelState.fromPartial({ versions, rollout: { refused } })
  expect(findRivalUid({ campaign, model: model && { ...model, lineage } })).toBe(rival)
})
