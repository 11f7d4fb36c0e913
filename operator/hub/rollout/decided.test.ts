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

/** Both nodes have version 1; the agent of `old` is of an older release. */
function decide(rollout: object, progress: Progress, changes: object = {}): Decided {
  const rules = rulesOf({ rollout: JSON.stringify(rollout), steps: [], heldNodes: [] })
  const nodes = ['new', 'old'].map((name) => ({ ...CONNECTED, name, version: 1, ...changes }))
  const judge = (): never => expect.unreachable()
  const plan = planRollout({ wanted: rules.wanted, versions: [1, 2], progress, nodes, nowMs: NOON, judge })
  const fleet = { canWait: (node: string) => node === 'new', preparedOn: () => 0 }
  return decidedBy(rules, plan!, { nodes, fleet, nowMs: NOON, versions: [1, 2] })
}

const CASES = [
  { what: 'no rules', rollout: {}, hear: ['new', 'old'], reason: 'RollingOut' },
  { what: 'an open window', rollout: { windows: [AT_NOON] }, hear: ['new', 'old'], reason: 'RollingOut' },
  { what: 'a closed window', rollout: { windows: [AT_NIGHT] }, hear: ['new'], reason: 'WaitingForWindow' },
  {
    what: 'a misspelt time zone',
    rollout: { windows: [{ ...AT_NOON, timeZone: 'Europe/Viena' }] },
    hear: [],
    reason: 'WaitingForWindow',
  },
  {
    what: 'a window on 30 February',
    rollout: { windows: [{ ...AT_NOON, schedule: '0 2 30 2 *' }] },
    hear: [],
    reason: 'WaitingForWindow',
  },
  { what: 'owners who confirm', rollout: { requireConfirmation: true }, hear: ['new'], reason: 'RollingOut' },
  { what: 'one at a time', rollout: { concurrency: 1 }, hear: ['new'], reason: 'RollingOut' },
  { what: 'a pause', rollout: { paused: true }, hear: [], reason: 'Paused' },
]

describe.each(CASES)('with $what', ({ rollout, hear, reason }) => {
  it(`a new version is told to [${hear.join()}]`, () => {
    const { told, state } = decide(rollout, { stable: 1, refused: [] })
    expect([[...told], state.reason]).toEqual([hear, reason])
  })

  it.each([
    { how: 'the version of the fleet', pin: {}, stable: 2 },
    { how: 'a pinned one', pin: { version: 2 }, stable: 1 },
  ])('so is $how', ({ pin, stable }) => {
    const decided = decide({ ...rollout, ...pin }, { stable, refused: [] })
    const moving = ['new', 'old'].filter((node) => !isKept(decided, node))
    expect([moving, decided.state.reason]).toEqual([hear, reason])
  })

  it('nobody keeps a version that the fleet gave back', () => {
    const refused = [{ version: 1, reason: 'GateFailed', message: '', atMs: 0 }]
    const decided = decide(rollout, { stable: 2, refused })
    expect([isKept(decided, 'old'), handlingOf(decided, 'new')]).toEqual([false, undefined])
  })
})

it('a node that catches up waits for its window and its owner', () => {
  const decided = decide({ windows: [AT_NIGHT], requireConfirmation: true }, { stable: 2, refused: [] })
  const switchTime = { opensMs: Date.UTC(2026, 5, 2, 2) }
  expect(handlingOf(decided, 'new')).toMatchObject({ switchTime, confirm: true })
})

it('names the agents that can take no confirmation', () => {
  const { state } = decide({ requireConfirmation: true }, { stable: 1, refused: [] }, { name: 'old' })
  expect(state.reason).toBe('AwaitingConfirmation')
  expect(state.message).toContain('upgrade the agents of old')
})

it('a silent node is not told of a new version', () => {
  const { plan, told } = decide({}, { stable: 1, refused: [] }, { isConnected: false })
  expect([plan.chosen.size, told.size]).toEqual([2, 0])
})
