import { describe, expect, it } from 'vitest'

import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import type { AttemptRecord } from '#federation/coordinator/store/records.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import type { RoundBasis, RoundPlan, TierPlan } from '#federation/wire/generated/tributary.ts'

import { decideAttempt, decideOvertakenEnd, toResultRecord, toStartRecord } from './round-plan.ts'

const NOW = 1_000_000
const base = { digest: 'sha256:base', size: 16 }
const nodes = ['a', 'b', 'c']

function tierPlan(basis: Partial<RoundBasis> = {}): TierPlan {
  const whole = {
    round: 2,
    parameters: base,
    learningRate: 0.5,
    population: 9,
    deltas: [],
    counted: [],
    failed: [],
    ...basis,
  }
  return {
    epoch: 1,
    plan: undefined,
    start: undefined,
    basis: whole,
    merged: undefined,
    settledRound: 0,
    tokenKeys: undefined,
    agentUsername: '',
  }
}

interface Known {
  round?: Partial<RoundPlan>
  current?: Partial<Round> & { attempt: AttemptRecord }
  finished?: boolean
  parent?: Campaign['hubRules']
}

function campaign({ round = {}, current, finished = false, parent }: Known = {}): Parameters<
  typeof decideAttempt
>[1] {
  const usual = {
    ...campaignPlan().round!,
    round: 2,
    participants: nodes,
    minimumUpdates: 2,
    deadlineSeconds: 30,
  }
  const plan = { ...campaignPlan(), round: { ...usual, ...round }, finished }
  return { plan, start: {}, current, hubRules: parent } as unknown as Campaign
}

const attempt = decideAttempt(tierPlan(), campaign(), NOW)!

function current(changes: Partial<Round> = {}, collecting = true): Known['current'] {
  return {
    number: 2,
    attempt,
    updates: new Map(),
    isCollecting: () => collecting,
    isShort: () => !collecting,
    ...changes,
  }
}

describe('decideAttempt', () => {
  it("applies the zone's quorum and deadline to the round that the hub planned", () => {
    expect(attempt).toEqual({
      round: 2,
      attempt: 1,
      participants: nodes,
      minimumUpdates: 2,
      openedMs: NOW,
      deadlineMs: NOW + 30_000,
      base,
      deltas: [],
      state: {},
      learningRate: 0.5,
      population: 9,
    })
  })

  it('skips rounds when the hub is several rounds ahead', () => {
    const far = decideAttempt(
      tierPlan({ round: 40 }),
      campaign({ round: { round: 40 }, current: current()! }),
      NOW,
    )
    expect(far).toMatchObject({ round: 40, openedMs: NOW })
  })

  it('excludes nodes whose updates have already reached the hub, and lowers the quorum accordingly', () => {
    const opened = decideAttempt(tierPlan({ counted: ['b'] }), campaign(), NOW)
    expect(opened).toMatchObject({ participants: ['a', 'c'], minimumUpdates: 1 })
    const shrunk = decideAttempt(tierPlan({ counted: ['b'] }), campaign({ current: current()! }), NOW + 5)
    expect(shrunk).toEqual({ ...attempt, participants: ['a', 'c'], minimumUpdates: 1 })
  })

  it('lets a node finish training after its late update was counted', () => {
    const known = campaign({ current: current()!, parent: { settledRound: 0, takesLate: true } })
    const shrunk = decideAttempt(tierPlan({ counted: ['b'] }), known, NOW + 5)
    expect(shrunk).toMatchObject({ participants: ['a', 'c'], askedBefore: ['b'] })
  })

  it('keeps the quorum but excludes nodes that reported a failure to the hub', () => {
    const opened = decideAttempt(tierPlan({ failed: ['b'] }), campaign(), NOW)
    expect(opened).toMatchObject({ participants: ['a', 'c'], minimumUpdates: 2 })
    const shrunk = decideAttempt(tierPlan({ failed: ['b'] }), campaign({ current: current()! }), NOW + 5)
    expect(shrunk).toEqual({ ...attempt, participants: ['a', 'c'] })
  })

  it.each(['counted', 'failed'])(
    'keeps a node whose update is stored locally, whatever the hub reports (hub state: %s)',
    (how) => {
      const updates = new Map([['b', {}]]) as unknown as Round['updates']
      const known = campaign({ current: current({ updates })! })
      expect(decideAttempt(tierPlan({ [how]: ['b'] }), known, NOW)).toBeUndefined()
    },
  )

  it.each([
    ['missed its quorum', {}],
    ['was committed', { commit: {} as never }],
  ])('opens a new attempt after the previous one %s', (_how, changes) => {
    const again = campaign({ round: { attempt: 2 }, current: current(changes, false)! })
    expect(decideAttempt(tierPlan(), again, NOW + 7)).toMatchObject({ attempt: 2, openedMs: NOW + 7 })
  })

  it('passes on the parameter deltas that the hub offers', () => {
    const deltas = ['old', 'older'].map((name, index) => ({
      baseDigest: `sha256:${name}`,
      blob: { digest: `sha256:from-${name}`, size: index },
    }))
    expect(decideAttempt(tierPlan({ deltas }), campaign(), NOW)?.deltas).toEqual(deltas)
  })

  const nothing: [string, TierPlan | undefined, Known][] = [
    ['without a plan', undefined, {}],
    ['if the basis belongs to another round', tierPlan({ round: 3 }), {}],
    ['if the campaign has finished', tierPlan(), { finished: true }],
    ['if the attempt is already open', tierPlan(), { current: current()! }],
    [
      'if the round missed its quorum and no new attempt is planned',
      tierPlan(),
      { current: current({}, false)! },
    ],
    [
      'if the round is committed and no new attempt is planned',
      tierPlan({ counted: ['a'] }),
      { current: current({ commit: {} as never }, false)! },
    ],
    [
      'if the round is merged',
      tierPlan(),
      { round: { attempt: 2 }, current: current({ result: {} as never }, false)! },
    ],
    ['if a later round is open', tierPlan(), { current: current({ number: 3 })! }],
  ]
  it.each(nothing)('opens no attempt %s', (_when, plan, known) => {
    expect(decideAttempt(plan, campaign(known), NOW)).toBeUndefined()
  })
})

describe('decideOvertakenEnd', () => {
  const round = (collecting: boolean, updates: number, commit?: Round['commit']) => {
    const accepted = Array.from({ length: updates }, (_, k) => [`n${k}`, {}] as const)
    const known = new Map(accepted) as unknown as Round['updates']
    return { updates: known, commit, isCollecting: () => collecting }
  }
  it('commits an open round that has updates, and marks a round without updates as having missed its quorum', () => {
    expect(decideOvertakenEnd(round(true, 1))).toBe('commit')
    expect(decideOvertakenEnd(round(true, 0))).toBe('short')
  })
  it('commits the updates of a round that missed its quorum, but only once', () => {
    expect(decideOvertakenEnd(round(false, 1))).toBe('commit')
    expect(decideOvertakenEnd(round(false, 1, { closedMs: 0, updates: [] }))).toBeUndefined()
    expect(decideOvertakenEnd(round(false, 0))).toBeUndefined()
  })
})

describe("conversion of the hub's plan to records", () => {
  it('names the missing field of an incomplete plan', () => {
    const start = {
      graphs: undefined,
      parameters: base,
      baseVersion: 1,
      baseDigest: 'd',
      trainableCount: 4,
      tensors: [],
      localRanges: [],
    }
    expect(() => toStartRecord(start)).toThrow("the hub's plan has no start.graphs")
  })

  it('copies a merged round into the result record', () => {
    const merged = {
      round: 2,
      parameters: base,
      deltas: [],
      evaluationDeadlineUnixMs: 5,
      evaluators: ['a'],
    }
    expect(toResultRecord(merged, NOW)).toEqual({
      parameters: base,
      state: {},
      mergedMs: NOW,
      evaluationDeadlineMs: 5,
      evaluators: ['a'],
      deltas: [],
    })
  })
})
