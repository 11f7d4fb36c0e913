import { expect, it } from 'vitest'
import { CampaignState, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import type { Observation } from '../types.ts'
import { buildComparisonStatus } from './comparison.ts'

it.each([
  { nodes: 4, message: undefined },
  { nodes: 3, message: 'only 3 of these nodes also evaluated the published round' },
])('says so if $nodes of 4 nodes evaluated the published round', ({ nodes, message }) => {
  const scores = { samples: 400, metrics: { accuracy: 0.9 }, base: { accuracy: 0.5 } }
  const comparison = { ...scores, nodes: 4, published: { ...scores, nodes } }
  const round = { round: 2, phase: RoundState_Phase.DONE, comparison }
  const state = CampaignState.fromPartial({ current: round, history: [round] })
  const observed = { campaign: aCampaign({ publish: 'EveryRound' }), hub: { kind: 'known', state } }
  const status = buildComparisonStatus(observed as Observation).comparison
  expect([status?.nodes, status?.message]).toEqual([4, message])
})
