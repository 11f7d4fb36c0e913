// A campaign with minRows never runs, and whatever it has spent keeps counting.
import { describe, expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { findCondition } from '#crds/common/find-condition.ts'
import { WITH_MIN_ROWS } from '#crds/testing/invalid-privacy.ts'
import { type CampaignState, RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { createEntry, toBudget } from '../privacy-budget/ledger.ts'
import { inferRevision } from '../privacy-budget/mechanism.ts'
import type { Budget } from '../privacy-budget/types.ts'
import type { PrivacyBudgetResource } from '../runtime/custom-resources.ts'
import { aCampaign, aHubState, anObservation, aPod, aRoundState } from '../testing/builders.ts'
import { decide } from './decide.ts'
import type { Observation } from './types.ts'

const MESSAGE =
  'privacy.guarantee.rows.minRows is 2000, but minRows is not supported, because it can reveal more than its epsilon states: create a FederatedRound with rows.samplingRate instead, such as 0.016, with evaluation.split Random and without aggregation.maxSamples'
const FAILED = { status: 'True', reason: 'PrivacyConflict', message: MESSAGE }
const SPEC = { ...WITH_MIN_ROWS, rounds: 20 }
const BUDGET = { dataset: 'digits', protects: 'Rows', epsilon: 50, delta: 1e-6 }
/** The settings that a hub has stored for such a campaign, without and with independent rows. */
const STORED = [
  '{"clipping":{"type":"Adaptive","initialNorm":0.1,"quantile":0.5},"guarantee":{"type":"Rows","dataset":"digits","epsilon":8,"delta":0.000001,"maxRounds":20,"metric":{"name":"accuracy","maximum":1},"noiseMultiplier":0.78125,"metricNoiseMultiplier":3.109375,"maximumNorm":1,"minRows":2000,"batchSize":32,"epochs":1,"holdoutFraction":0.2,"split":"Tail","seed":0}}',
  '{"clipping":{"type":"Adaptive","initialNorm":0.1,"quantile":0.5},"guarantee":{"type":"Rows","dataset":"digits","epsilon":8,"delta":0.000001,"maxRounds":20,"metric":{"name":"accuracy","maximum":1},"noiseMultiplier":0.8125,"metricNoiseMultiplier":6.140625,"maximumNorm":1,"minRows":2000,"batchSize":32,"epochs":1,"holdoutFraction":0.2,"split":"Tail","seed":0,"independentRows":true}}',
]

function observe(state: Partial<CampaignState>, others: Partial<Observation> = {}): Observation {
  const hub = aHubState({ supportsProtection: true, revision: 1, ...state })
  return anObservation({ campaign: aCampaign(SPEC), hub, ...others })
}

it.each([{}, { suspend: true }])('fails a new campaign, which gets no plan and no pod: %j', (fields) => {
  const { status, actions } = decide(
    observe({ known: false }, { campaign: aCampaign({ ...SPEC, ...fields }) }),
  )
  expect([findCondition({ status }, 'Failed'), actions]).toMatchObject([FAILED, []])
})

describe.each([0, 1])('a running campaign of revision %i', (revision) => {
  const state = { revision, protection: STORED[revision], current: aRoundState({ round: 3 }) }

  it.each([Phase.COLLECTING, Phase.DONE])('ends in phase %s, and shows what it has spent', (phase) => {
    const current = aRoundState({ round: 3, phase })
    const { status, actions } = decide(observe({ ...state, current }, { pods: [aPod('a')] }))
    expect(findCondition({ status }, 'Failed')).toMatchObject(FAILED)
    expect(status?.privacy?.guarantee?.spentRounds).toBe(3)
    expect(actions).toMatchObject([
      { kind: 'applyCampaign', plan: { finished: true, round: undefined } },
      { kind: 'deletePod' },
    ])
    expect(actions[0]).toHaveProperty('plan.training.transfer', expect.stringContaining(STORED[revision]!))
  })

  it('keeps its spent rounds in the account, and returns the others', () => {
    const entry = { ...createEntry(aCampaign(SPEC), revision)!, reserved: 20, spent: 3, lastRound: 3 }
    const budgets = { items: [{ name: 'limit', spec: BUDGET, ledger: { entries: [entry] } } as Budget] }
    const { status } = decide(observe(state, { budgets }))
    const { actions } = decide(observe(state, { budgets, campaign: aCampaign(SPEC, { status }) }))
    expect(actions).toMatchObject([
      { kind: 'writeAccount', account: { entries: [{ ...entry, reserved: 3, closed: 'Settled' }] } },
    ])
  })

  it('is charged with its own noise by a budget that is created later', () => {
    const campaign = aCampaign(SPEC, { status: decide(observe(state)).status })
    const resource = { metadata: { name: 'limit' }, spec: BUDGET } as PrivacyBudgetResource
    expect(inferRevision(campaign)).toBe(revision)
    const [entry] = toBudget(resource, [campaign]).ledger.entries
    expect([entry?.spent, entry?.mechanism.exchangesRows]).toEqual([3, revision === 1 || undefined])
  })
})

it('leaves the status of a completed campaign as it is', () => {
  const complete = { type: 'Complete', status: 'True', reason: 'RoundsCompleted', message: '20 rounds' }
  const warning = {
    type: 'GuaranteeApplies',
    status: 'False',
    reason: 'RowsNotIndependent',
    message: 'a gap',
  }
  const status = {
    phase: 'Completed',
    conditions: [complete, warning],
    privacy: { guarantee: { type: 'Rows', spentEpsilon: 7.9, spentRounds: 20 } },
  } as FederatedRoundStatus
  const state = { current: aRoundState({ round: 20, phase: Phase.DONE }), failureReason: 'PrivacyConflict' }
  expect(decide(observe(state, { campaign: aCampaign(SPEC, { status }) })).status).toMatchObject(status)
})
