// Campaigns that grow trees: their masks in plans, pods and statuses, and hubs that are too old for them.
import { describe, expect, it } from 'vitest'
import { parseTransfer, validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { type CampaignState, LateUpdates } from '#federation/wire/generated/tributary.ts'
import { aCampaign, aHubState, aNode, anObservation, aRoundState } from '../testing/builders.ts'
import { decide } from './decide.ts'
import { buildCampaignPlan } from './plan.ts'
import { findCompletion } from './progress.ts'
import type { Observation } from './types.ts'

const nodes = ['a', 'b', 'c', 'd'].map((name) => aNode(name))

function observe(trees: object | undefined, state: Partial<CampaignState> = {}): Observation {
  const spec = {
    trainer: { type: 'Trees', ...(trees && { trees }) },
    training: { loss: { type: 'SoftmaxCrossEntropy' } },
    completion: { minUpdates: 4 },
  }
  const hub = aHubState({
    revision: 1,
    ...state,
  })
  return anObservation({ campaign: aCampaign(spec), nodes, hub })
}

const buildPlan = (trees?: object) =>
  buildCampaignPlan(observe(trees), { round: undefined, nodes: [], tiers: [] })
const findCondition = (observed: Observation, type: string) =>
  decide(observed).status?.conditions?.find((each) => each.type === type)

describe('the plan of a campaign that grows trees', () => {
  it.each([
    { trees: undefined, want: { maskedSums: { minMembers: 3 } } },
    { trees: { minMembers: 4 }, want: { maskedSums: { minMembers: 4 } } },
    { trees: { histograms: 'Plain' }, want: undefined },
  ])('has the protection $want for $trees', ({ trees, want }) => {
    expect(parseTransfer(validateCampaignPlan(buildPlan(trees)).training).protection).toEqual(want)
  })

  it('is rejected by the hub with settings that a sum of integers would ignore', () => {
    const plan = buildPlan()
    const training = { ...plan.training!, transfer: JSON.stringify({ protection: { maxSamples: 5 } }) }
    expect(() => validateCampaignPlan({ ...plan, training })).toThrow('allows no protection but maskedSums')
    expect(() => validateCampaignPlan({ ...plan, lateUpdates: LateUpdates.CARRY })).toThrow(
      'a sum of integers requires',
    )
  })
})

describe('the status of a campaign that grows trees', () => {
  it('shows the groups of masked histograms only', () => {
    const groups = [{ state: 'Summed', members: 4, counted: 4 }]
    const current = aRoundState({ masking: { groups, ready: 0, message: '', openMembers: [] } })
    expect(decide(observe(undefined, { current })).status?.privacy).toEqual({
      secureAggregation: { groups, ungrouped: 0 },
    })
    expect(decide(observe({ histograms: 'Plain' })).status?.privacy).toBeUndefined()
  })

  it('names the round in which the members changed', () => {
    expect(findCondition(observe(undefined), 'UpdatesHidden')).toBeUndefined()
    expect(findCondition(observe(undefined, { membersChangedIn: 7 }), 'UpdatesHidden')).toMatchObject({
      status: 'False',
      reason: 'MembersChanged',
      message: expect.stringMatching(/^round 7 summed/) as unknown,
    })
  })

  it('completes with the last round whose trees fit into a file', () => {
    const findEnd = (maxRounds: number) =>
      findCompletion(observe(undefined, { maxRounds }), aRoundState({ round: 1 }))
    expect(findEnd(2)).toBeUndefined()
    expect(findEnd(1)?.message).toContain('might not fit into a model file')
  })

  it('gives an overflow its own reason', () => {
    const observed = observe(undefined, { failureReason: 'SumOverflow', failureMessage: 'too large' })
    expect(findCondition(observed, 'Failed')).toMatchObject({ reason: 'SumOverflow', message: 'too large' })
  })
})
