import { describe, expect, it } from 'vitest'
import { decidedBy, handlingOf, isKept, type Decided } from './decided.ts'
import { planRollout } from './planner.ts'
import type { Progress } from './progress.ts'
import { rulesOf } from './rules.ts'

const NOON = Date.UTC(2026, 5, 1, 12)
const AT_NIGHT = { schedule: '0 2 * * *', durationSeconds: 3600, timeZone: 'UTC' }
const AT_NOON = { ...AT_NIGHT, schedule: '0 12 * * *' }
const CONNECTED = {
  isConnected: true,
  isExpected: false,
  wasTold: false,
  isHeld: false,
  sinceMs: 0,
  lastReportMs: 0,
  failedVersion: 0,
}

/** Both nodes serve version 1. Node `old` runs an older agent release. */
function decide(rollout: object, progress: Progress, changes: object = {}): Decided {
  const rules = rulesOf({ rollout: JSON.stringify(rollout), steps: [], heldNodes: [] })
  const nodes = ['new', 'old'].map((name) => ({ ...CONNECTED, name, version: 1, ...changes }))
  const judge = (): never => expect.unreachable()
  const plan = planRollout({ wanted: rules.wanted, versions: [1, 2], progress, nodes, nowMs: NOON, judge })
  const fleet = { canWait: (node: string) => node === 'new', preparedOn: () => 0 }
  return decidedBy(rules, plan!, { nodes, fleet, nowMs: NOON, versions: [1, 2] })
}

const CASES = [
  { what: 'no restrictions', rollout: {}, hear: ['new', 'old'], reason: 'RollingOut' },
  { what: 'an open window', rollout: { windows: [AT_NOON] }, hear: ['new', 'old'], reason: 'RollingOut' },
  { what: 'a closed window', rollout: { windows: [AT_NIGHT] }, hear: ['new'], reason: 'WaitingForWindow' },
  {
    what: 'a misspelled time zone',
    rollout: { windows: [{ ...AT_NOON, timeZone: 'Europe/Viena' }] },
    hear: [],
    reason: 'WaitingForWindow',
  },
  {
    what: 'a window on February 30',
    rollout: { windows: [{ ...AT_NOON, schedule: '0 2 30 2 *' }] },
    hear: [],
    reason: 'WaitingForWindow',
  },
  {
    what: 'confirmation required',
    rollout: { requireConfirmation: true },
    hear: ['new'],
    reason: 'RollingOut',
  },
  { what: 'concurrency 1', rollout: { concurrency: 1 }, hear: ['new'], reason: 'RollingOut' },
  { what: 'a paused rollout', rollout: { paused: true }, hear: [], reason: 'Paused' },
]

describe.each(CASES)('with $what', ({ rollout, hear, reason }) => {
  it(`sends a new version to [${hear.join()}]`, () => {
    const { told, state } = decide(rollout, { stable: 1, refused: [] })
    expect([[...told], state.reason]).toEqual([hear, reason])
  })

  it.each([
    { how: 'the stable version', pin: {}, stable: 2 },
    { how: 'a pinned version', pin: { version: 2 }, stable: 1 },
  ])('applies the same restrictions when nodes catch up to $how', ({ pin, stable }) => {
    const decided = decide({ ...rollout, ...pin }, { stable, refused: [] })
    const moving = ['new', 'old'].filter((node) => !isKept(decided, node))
    expect([moving, decided.state.reason]).toEqual([hear, reason])
  })

  it('moves all nodes off a rejected version', () => {
    const refused = [{ version: 1, reason: 'GateFailed', message: '', atMs: 0 }]
    const decided = decide(rollout, { stable: 2, refused })
    expect([isKept(decided, 'old'), handlingOf(decided, 'new')]).toEqual([false, undefined])
  })
})

it('applies windows and confirmation to a node that catches up to the stable version', () => {
  const decided = decide({ windows: [AT_NIGHT], requireConfirmation: true }, { stable: 2, refused: [] })
  const switchTime = { opensMs: Date.UTC(2026, 5, 2, 2) }
  expect(handlingOf(decided, 'new')).toMatchObject({ switchTime, confirm: true })
})

it('lists agents that are too old to support confirmation', () => {
  const { state } = decide({ requireConfirmation: true }, { stable: 1, refused: [] }, { name: 'old' })
  expect(state.reason).toBe('AwaitingConfirmation')
  expect(state.message).toContain('upgrade the agents on old')
})

it('does not send a new version to a disconnected node', () => {
  const { plan, told } = decide({}, { stable: 1, refused: [] }, { isConnected: false })
  expect([plan.chosen.size, told.size]).toEqual([2, 0])
})
