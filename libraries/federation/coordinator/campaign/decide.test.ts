import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decideRound, getPhase, listCutOff, type RoundFacts } from './decide.ts'

const DEADLINE = 1_000

function aRound(changes: Partial<RoundFacts> = {}): RoundFacts {
  return {
    participants: ['a', 'b', 'c'],
    minimumUpdates: 2,
    deadlineMs: DEADLINE,
    paused: false,
    accepted: new Set(),
    failed: new Set(),
    unmergeable: false,
    short: false,
    committed: false,
    merged: false,
    closed: false,
    evaluation: { deadlineMs: 5_000, awaitedUntilMs: [] },
    ...changes,
  }
}

const set = (...names: string[]): Set<string> => new Set(names)
const before = DEADLINE - 1

describe('decideRound while collecting', () => {
  it.each([
    {
      name: 'waits for the deadline while updates are missing',
      given: aRound({ accepted: set('a', 'b') }),
      now: before,
      want: { act: 'wait', wakeAtMs: DEADLINE },
    },
    {
      name: 'commits as soon as every participant has sent its update',
      given: aRound({ accepted: set('a', 'b', 'c') }),
      now: before,
      want: { act: 'commit' },
    },
    {
      name: 'commits at the deadline with a quorum',
      given: aRound({ accepted: set('a', 'b') }),
      now: DEADLINE,
      want: { act: 'commit' },
    },
    {
      name: 'abandons the attempt when all updates have arrived and the strategy cannot merge them',
      given: aRound({ accepted: set('a', 'b', 'c'), unmergeable: true }),
      now: before,
      want: { act: 'endShort', reason: 'UpdatesNotMergeable' },
    },
    {
      name: 'waits for more updates while the strategy cannot merge those received',
      given: aRound({ accepted: set('a', 'b'), unmergeable: true }),
      now: before,
      want: { act: 'wait', wakeAtMs: DEADLINE },
    },
    {
      name: 'abandons the attempt at the deadline without a quorum',
      given: aRound({ accepted: set('a') }),
      now: DEADLINE,
      want: { act: 'endShort', reason: 'DeadlineExceeded' },
    },
    {
      name: 'does not wait for participants that failed',
      given: aRound({ accepted: set('a', 'b'), failed: set('c') }),
      now: before,
      want: { act: 'commit' },
    },
    {
      name: 'keeps waiting after a failure while the quorum is still reachable',
      given: aRound({ accepted: set('a'), failed: set('c') }),
      now: before,
      want: { act: 'wait', wakeAtMs: DEADLINE },
    },
    {
      name: 'abandons the attempt as soon as failures make the quorum unreachable',
      given: aRound({ accepted: set('a'), failed: set('b', 'c') }),
      now: 0,
      want: { act: 'endShort', reason: 'QuorumOutOfReach' },
    },
    {
      name: 'counts updates accepted in an earlier attempt',
      given: aRound({ participants: ['b'], accepted: set('a', 'b') }),
      now: before,
      want: { act: 'commit' },
    },
    {
      name: 'commits as soon as the buffer is full, even if other nodes are still training',
      given: aRound({ bufferSize: 2, accepted: set('a', 'x') }),
      now: 0,
      want: { act: 'commit' },
    },
    {
      name: 'waits for the buffer to fill even when the quorum is met',
      given: aRound({ bufferSize: 3, accepted: set('a', 'x') }),
      now: before,
      want: { act: 'wait', wakeAtMs: DEADLINE },
    },
    {
      name: 'commits a partial buffer once no node is still training',
      given: aRound({ bufferSize: 9, accepted: set('a', 'b'), failed: set('c') }),
      now: before,
      want: { act: 'commit' },
    },
    {
      name: 'commits a partial buffer at the deadline',
      given: aRound({ bufferSize: 3, accepted: set('a', 'x') }),
      now: DEADLINE,
      want: { act: 'commit' },
    },
    {
      name: 'does not commit a full buffer below the quorum',
      given: aRound({ bufferSize: 1, accepted: set('a') }),
      now: before,
      want: { act: 'wait', wakeAtMs: DEADLINE },
    },
    {
      name: 'waits while paused, even after the deadline',
      given: aRound({ accepted: set('a', 'b', 'c'), paused: true }),
      now: DEADLINE + 1,
      want: { act: 'wait' },
    },
  ])('$name', ({ given, now, want }) => {
    expect(decideRound(given, now)).toEqual({ phase: 'Collecting', ...want })
  })
})

describe('decideRound after collecting', () => {
  const merged = { committed: true, merged: true }
  it.each([
    {
      name: 'waits indefinitely for a new attempt after a missed quorum',
      given: aRound({ short: true, accepted: set('a') }),
      now: DEADLINE * 9,
      want: { phase: 'Short', act: 'wait' },
    },
    {
      name: 'merges a committed round even if an earlier attempt missed its quorum',
      given: aRound({ committed: true, short: true }),
      now: 0,
      want: { phase: 'Merging', act: 'merge' },
    },
    {
      name: 'waits for connected evaluators until the evaluation deadline',
      given: aRound({
        ...merged,
        evaluation: { deadlineMs: 5_000, awaitedUntilMs: [Number.POSITIVE_INFINITY] },
      }),
      now: 10,
      want: { phase: 'Evaluating', act: 'wait', wakeAtMs: 5_000 },
    },
    {
      name: 'wakes when the grace period of the last disconnected evaluator expires',
      given: aRound({ ...merged, evaluation: { deadlineMs: 5_000, awaitedUntilMs: [20, 30] } }),
      now: 25,
      want: { phase: 'Evaluating', act: 'wait', wakeAtMs: 30 },
    },
    {
      name: 'closes the round once all grace periods have expired',
      given: aRound({ ...merged, evaluation: { deadlineMs: 5_000, awaitedUntilMs: [20, 30] } }),
      now: 30,
      want: { phase: 'Evaluating', act: 'close' },
    },
    {
      name: 'closes the round when all evaluators have reported',
      given: aRound(merged),
      now: 0,
      want: { phase: 'Evaluating', act: 'close' },
    },
    {
      name: 'closes the round at the evaluation deadline',
      given: aRound({
        ...merged,
        evaluation: { deadlineMs: 5_000, awaitedUntilMs: [Number.POSITIVE_INFINITY] },
      }),
      now: 5_000,
      want: { phase: 'Evaluating', act: 'close' },
    },
    {
      name: 'does nothing for a closed round',
      given: aRound({ ...merged, closed: true }),
      now: 9_999,
      want: { phase: 'Done', act: 'wait' },
    },
  ])('$name', ({ given, now, want }) => {
    expect(decideRound(given, now)).toEqual(want)
  })
})

describe('decideRound, for any input', () => {
  const names = ['a', 'b', 'c', 'd']
  const subset = fc.subarray(names).map((chosen) => new Set(chosen))
  const anyRound = fc
    .record({ minimumUpdates: fc.integer({ min: 1, max: 4 }), accepted: subset, failed: subset })
    .map((changes) => aRound({ participants: names, ...changes }))

  it('commits at the deadline if and only if the quorum is met', async () => {
    await fc.assert(
      fc.property(anyRound, (facts) => {
        const { act } = decideRound(facts, DEADLINE)
        expect(act).toBe(facts.accepted.size >= facts.minimumUpdates ? 'commit' : 'endShort')
      }),
    )
  })

  it('always schedules a future wake-up when it waits', async () => {
    await fc.assert(
      fc.property(anyRound, fc.integer({ min: 0, max: 2 * DEADLINE }), (facts, now) => {
        const decision = decideRound(facts, now)
        if (decision.act === 'wait') expect(decision.wakeAtMs).toBeGreaterThan(now)
      }),
    )
  })

  it('derives the phase from the records', () => {
    expect(getPhase(aRound())).toBe('Collecting')
    expect(getPhase(aRound({ short: true }))).toBe('Short')
    expect(getPhase(aRound({ short: true, committed: true }))).toBe('Merging')
  })
})

describe('a round whose participant c counts as offline from 400 on', () => {
  const offline = { accepted: set('a', 'b'), offlineMs: new Map([['c', 400]]) }
  const four = { participants: ['a', 'b', 'c', 'd'] }
  const probes = { nodes: set('d'), untilMs: 700 }

  it.each<[string, Partial<RoundFacts>, number, object]>([
    ['waits until then', {}, 399, { act: 'wait', wakeAtMs: 400 }],
    ['commits then', {}, 400, { act: 'commit' }],
    ['waits without its quorum', { minimumUpdates: 3 }, 400, { act: 'wait', wakeAtMs: DEADLINE }],
    ['waits for a connected node', four, 400, { act: 'wait', wakeAtMs: DEADLINE }],
    ['waits for a probe', { ...four, probes }, 400, { act: 'wait', wakeAtMs: 700 }],
    [
      'waits for no probe that is offline',
      { probes: { ...probes, nodes: set('c') } },
      400,
      { act: 'commit' },
    ],
    ['commits before a buffer is full', { bufferSize: 3 }, 400, { act: 'commit' }],
    ['keeps an earlier deadline', { deadlineMs: 300 }, 300, { act: 'commit' }],
    ['does not commit while it is paused', { paused: true }, 400, { act: 'wait' }],
  ])('%s', (_, changes, now, want) => {
    expect(decideRound(aRound({ ...offline, ...changes }), now)).toEqual({ phase: 'Collecting', ...want })
  })

  it('cuts c off only before then', () => {
    const facts = aRound({ ...offline, ...four, enoughUpdates: 2 })
    expect([listCutOff(facts, 399), listCutOff(facts, 400)]).toEqual([['c', 'd'], ['d']])
  })
})
