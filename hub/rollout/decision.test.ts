import { describe, expect, it } from 'vitest'
import { buildDecision, getSwitchPolicy, keepsVersion, type Decision } from './decision.ts'
import { planRollout } from './planner/planner.ts'
import type { Progress } from './planner/progress.ts'
import { parseRules } from './rules.ts'

const NOON = Date.UTC(2026, 5, 1, 12)
const AT_NIGHT = { schedule: '0 2 * * *', durationSeconds: 3600, timeZone: 'UTC' }
const AT_NOON = { ...AT_NIGHT, schedule: '0 12 * * *' }
const CONNECTED = {
  isConnected: true,
  isExpected: false,
  wasNotified: false,
  isHeld: false,
  sinceMs: 0,
  lastReportMs: 0,
  failedVersion: 0,
}

/** Both nodes serve version 1. */
function decide(rollout: object, progress: Progress, overrides: object = {}): Decision {
  const rules = parseRules({ rollout: JSON.stringify(rollout), steps: [], heldNodes: [] })
  const nodes = ['a', 'b'].map((name) => ({ ...CONNECTED, name, version: 1, ...overrides }))
  const evaluateGate = (): never => expect.unreachable()
  const plan = planRollout({ spec: rules.spec, versions: [1, 2], progress, nodes, nowMs: NOON, evaluateGate })
  return buildDecision(rules, plan!, { nodes, nowMs: NOON, versions: [1, 2] })
}

const CASES = [
  { what: 'no restrictions', rollout: {}, recipients: ['a', 'b'], reason: 'RollingOut' },
  {
    what: 'an open window',
    rollout: { windows: [AT_NOON] },
    recipients: ['a', 'b'],
    reason: 'RollingOut',
  },
  {
    what: 'a closed window',
    rollout: { windows: [AT_NIGHT] },
    recipients: ['a', 'b'],
    reason: 'WaitingForWindow',
  },
  {
    what: 'a misspelled time zone',
    rollout: { windows: [{ ...AT_NOON, timeZone: 'Europe/Viena' }] },
    recipients: [],
    reason: 'WaitingForWindow',
  },
  {
    what: 'a window on February 30',
    rollout: { windows: [{ ...AT_NOON, schedule: '0 2 30 2 *' }] },
    recipients: [],
    reason: 'WaitingForWindow',
  },
  {
    what: 'confirmation required',
    rollout: { requireConfirmation: true },
    recipients: ['a', 'b'],
    reason: 'RollingOut',
  },
  { what: 'concurrency 1', rollout: { concurrency: 1 }, recipients: ['a'], reason: 'RollingOut' },
  { what: 'a paused rollout', rollout: { paused: true }, recipients: [], reason: 'Paused' },
]

describe.each(CASES)('with $what', ({ rollout, recipients, reason }) => {
  it(`sends a new version to [${recipients.join()}]`, () => {
    const { notified: sent, state } = decide(rollout, { stable: 1, refused: [] })
    expect([[...sent], state.reason]).toEqual([recipients, reason])
  })

  it.each([
    { how: 'the stable version', pin: {}, stable: 2 },
    { how: 'a pinned version', pin: { version: 2 }, stable: 1 },
  ])('applies the same restrictions when nodes catch up to $how', ({ pin, stable }) => {
    const decision = decide({ ...rollout, ...pin }, { stable, refused: [] })
    const moving = ['a', 'b'].filter((node) => !keepsVersion(decision, node))
    expect([moving, decision.state.reason]).toEqual([recipients, reason])
  })

  it('moves all nodes off a rejected version', () => {
    const refused = [{ version: 1, reason: 'GateFailed', message: '', atMs: 0 }]
    const decision = decide(rollout, { stable: 2, refused })
    expect([keepsVersion(decision, 'b'), getSwitchPolicy(decision, 'a')]).toEqual([false, undefined])
  })
})

it('applies windows and confirmation to a node that catches up to the stable version', () => {
  const decision = decide({ windows: [AT_NIGHT], requireConfirmation: true }, { stable: 2, refused: [] })
  const switchTime = { opensMs: Date.UTC(2026, 5, 2, 2) }
  expect(getSwitchPolicy(decision, 'a')).toMatchObject({ switchTime, confirm: true })
})

it('does not send a new version to a disconnected node', () => {
  const { plan, notified: sent } = decide({}, { stable: 1, refused: [] }, { isConnected: false })
  expect([plan.chosen.size, sent.size]).toEqual([2, 0])
})
