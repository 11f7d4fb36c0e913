import { describe, expect, it } from 'vitest'
import type { Plan, PlannerInput, RolloutSpec } from './types.ts'
import { planRollout } from './planner.ts'
import type { Progress } from './progress.ts'
import type { FleetNode, CountOrPercent, Step } from './step-nodes.ts'

const step = (nodes: CountOrPercent, minReadyMs: number): Step => ({
  key: `${nodes}/${minReadyMs}`,
  nodes,
  minReadyMs,
  shadowPercent: 0,
})

const SPEC: RolloutSpec = {
  paused: false,
  confirm: false,
  steps: [step(1, 300), step('50%', 100), step('100%', 0)],
  gates: [],
  maxFailedNodes: 0,
  progressDeadlineMs: 10_000,
}
const ON_STEP_1: Progress = { stable: 1, candidate: { version: 2, step: 0, stepSinceMs: 0 }, refused: [] }

const node = (name: string, overrides: Partial<FleetNode> = {}): FleetNode => ({
  name,
  isConnected: true,
  isExpected: false,
  wasNotified: false,
  isHeld: false,
  version: 1,
  sinceMs: 0,
  lastReportMs: 0,
  failedVersion: 0,
  ...overrides,
})

function plan(overrides: Partial<PlannerInput>, spec: Partial<RolloutSpec> = {}): Plan {
  const planned = planRollout({
    spec: { ...SPEC, ...spec },
    versions: [1, 2],
    progress: { stable: 1, refused: [] },
    nodes: ['a', 'b', 'c', 'd'].map((name) => node(name)),
    nowMs: 1_000,
    evaluateGate: () => ({
      verdict: 'Undecided',
      share: { low: 0, high: 1 },
      total: 0,
      bad: 0,
      failedNodes: [],
    }),
    ...overrides,
  })
  if (!planned) throw new Error('expected a plan')
  return planned
}

const chosen = ({ chosen: nodes }: Plan): string => [...nodes].sort().join('')

describe('rolling out a new version', () => {
  it.each([
    { what: 'selects the first node', nodes: [node('a'), node('b')], want: ['RollingOut', 'a'] },
    {
      what: 'skips nodes that are disconnected or on hold',
      nodes: [node('a', { isConnected: false }), node('b', { isHeld: true }), node('c')],
      want: ['RollingOut', 'c'],
    },
    {
      what: 'selects no replacement when the canary disconnects before reporting',
      nodes: [node('a', { isConnected: false, wasNotified: true, receivedVersion: 2 }), node('b')],
      want: ['CanariesLost', 'a'],
    },
    {
      what: 'selects another node when the canary is on hold',
      nodes: [node('a', { isHeld: true, wasNotified: true }), node('b')],
      want: ['RollingOut', 'b'],
    },
    {
      what: 'waits for the soak time',
      nodes: [node('a', { version: 2, sinceMs: 900 }), node('b')],
      want: ['Soaking', 'a'],
    },
    {
      what: 'advances to the next step after the soak time',
      nodes: [node('a', { version: 2 }), node('b'), node('c'), node('d')],
      want: ['RollingOut', 'ab'],
    },
    {
      what: 'does not advance while all nodes are disconnected',
      nodes: [node('a', { version: 2, isConnected: false }), node('b', { isConnected: false })],
      want: ['CanariesLost', 'a'],
    },
  ])('$what', ({ nodes, want }) => {
    const planned = plan({ nodes, progress: ON_STEP_1 })
    expect([planned.reason, chosen(planned)]).toEqual(want)
  })

  it('does not complete a step while most of its nodes are reconnecting', () => {
    const stableWhen = (isExpected: boolean) => {
      const offline = ['b', 'c', 'd'].map((name) => node(name, { isConnected: false, isExpected }))
      const progress = { ...ON_STEP_1, candidate: { version: 2, step: 1, stepSinceMs: 0 } }
      return plan({ nodes: [node('a', { version: 2 }), ...offline], progress }).progress.stable
    }
    expect([true, false].map(stableWhen)).toEqual([1, 2])
  })

  it('makes the candidate stable after the last step', () => {
    const nodes = ['a', 'b'].map((name) => node(name, { version: 2 }))
    const planned = plan({
      nodes,
      progress: { ...ON_STEP_1, candidate: { version: 2, step: 2, stepSinceMs: 0 } },
    })
    expect(planned).toMatchObject({ reason: 'AllAgentsUpdated', progress: { stable: 2, refused: [] } })
    expect(planned.progress.candidate).toBeUndefined()
  })

  it.each([
    { what: 'a node on hold keeps an older version', b: { isHeld: true }, reason: 'AllAgentsUpdated' },
    {
      what: 'a node cannot load the stable version',
      b: { problem: { version: 2, reason: 'DiskUnusable', message: '' } },
      reason: 'AgentsFailing',
    },
    { what: 'a node reconnects with an older version', b: {}, reason: 'RollingOut' },
  ])('reports $reason when $what', ({ b, reason }) => {
    const nodes = [node('a', { version: 2 }), node('b', b)]
    expect(plan({ nodes, progress: { stable: 2, refused: [] } }).reason).toBe(reason)
  })

  it('reports AllAgentsUpdated only after an agent has loaded the version, even if that agent is now offline', () => {
    const offline = { isConnected: false }
    const getReason = (version: number) =>
      plan({ nodes: [node('a', { ...offline, version })], versions: [1] }).reason
    expect([0, 1].map(getReason)).toEqual(['RollingOut', 'AllAgentsUpdated'])
  })

  it.each([
    { nodes: [], message: 'spec.serving selects no node, so no agent serves version 1' },
    {
      nodes: [node('a', { isConnected: false }), node('b', { isConnected: false, version: 0 })],
      message: 'no agent is connected to the hub; 1 of 2 nodes last reported version 1',
    },
    {
      nodes: [node('a', { isConnected: false }), node('b', { isHeld: true, version: 0 })],
      message: 'no connected node serves version 1: each is held or has a newer version; held: b',
    },
  ])('keeps its reason when it awaits no node, and says: $message', ({ nodes, message }) => {
    expect(plan({ nodes, versions: [1] })).toMatchObject({ reason: 'AllAgentsUpdated', message })
  })

  it('finishes the current rollout first, then starts the newest version', () => {
    expect(plan({ versions: [1, 2, 3, 4], progress: ON_STEP_1 }).progress.candidate?.version).toBe(2)
    const ended = plan({ versions: [1, 2, 3, 4], progress: { stable: 2, refused: [] } })
    expect(ended.progress.candidate?.version).toBe(4)
  })

  it('reports AwaitingPin when the last step does not cover all nodes', () => {
    const steps = [step(1, 0)]
    const planned = plan({ nodes: [node('a', { version: 2 }), node('b')], progress: ON_STEP_1 }, { steps })
    expect([planned.reason, chosen(planned)]).toEqual(['AwaitingPin', 'a'])
  })

  it('stays at the current step after the progress deadline, until the nodes serve the version', () => {
    const late = { nowMs: 20_000, progress: ON_STEP_1 }
    expect(plan(late).reason).toBe('ProgressDeadlineExceeded')
    const nodes = [node('a', { version: 2 }), node('b'), node('c')]
    expect(plan({ ...late, nodes })).toMatchObject({
      reason: 'RollingOut',
      progress: { candidate: { step: 1 } },
    })
  })

  it('updates no additional nodes while paused', () => {
    const nodes = [node('a', { version: 2 }), node('b')]
    const planned = plan({ nodes, progress: ON_STEP_1 }, { paused: true })
    expect([planned.reason, chosen(planned)]).toEqual(['Paused', 'a'])
    expect(plan({ nodes: [node('a')] }, { paused: true })).toMatchObject({
      reason: 'Paused',
      chosen: new Set(),
    })
  })
})

describe('rollback', () => {
  const failing = [node('a', { failedVersion: 2, wasNotified: true }), node('b')]

  it('starts when more than maxFailedNodes nodes fail', () => {
    const planned = plan({ nodes: failing, progress: ON_STEP_1 })
    expect(planned.reason).toBe('RolledBack')
    expect(planned.progress).toMatchObject({ stable: 1, refused: [{ version: 2, reason: 'NodesFailed' }] })
    expect(planned.chosen.size).toBe(0)
  })

  it('starts even while the rollout is paused', () => {
    const nodes = [node('a', { failedVersion: 2, wasNotified: true }), node('b', { version: 2 })]
    expect(plan({ nodes, progress: ON_STEP_1 }, { paused: true }).reason).toBe('RollingBack')
  })

  it('does not start when exactly maxFailedNodes nodes fail', () => {
    const nodes = [node('a', { failedVersion: 2, wasNotified: true }), node('b', { version: 2 }), node('c')]
    const steps = [step(2, 0), step('100%', 0)]
    const planned = plan({ nodes, progress: ON_STEP_1 }, { maxFailedNodes: 1, steps })
    expect(planned.progress.candidate?.step).toBe(1)
  })

  it('starts when a gate fails and completes once no node serves the version', () => {
    const failed = {
      verdict: 'Failed' as const,
      share: { low: 0.1, high: 0.3 },
      total: 90,
      bad: 18,
      failedNodes: [],
    }
    const nodes = [node('a', { version: 2 }), node('b')]
    const gates = [{ metric: 'errorRate', atMost: 0.01 }]
    const planned = plan({ nodes, progress: ON_STEP_1, evaluateGate: () => failed }, { gates })
    expect(planned).toMatchObject({
      reason: 'RollingBack',
      progress: { refused: [{ reason: 'GateFailed' }] },
    })
    expect(planned.message).toContain(
      'failed errorRate on a: measured 0.2 over 90 answers, required at most 0.01',
    )
    const back = plan({ progress: planned.progress }, { gates })
    expect(back.reason).toBe('RolledBack')
    expect(back.gates).toEqual([
      {
        metric: 'errorRate',
        verdict: 'Failed',
        low: 0.1,
        high: 0.3,
        total: 90,
        value: 0.2,
        limit: 'at most 0.01',
      },
    ])
    expect(plan({ progress: planned.progress }).gates).toEqual([])
  })

  it('does not wait for a node on hold', () => {
    const refused = [{ version: 2, reason: 'GateFailed', message: 'bad', atMs: 0 }]
    const nodes = [node('a', { version: 2, isHeld: true }), node('b')]
    expect(plan({ nodes, progress: { stable: 1, refused } }).reason).toBe('RolledBack')
  })

  it('is permanent unless the user pins the rejected version', () => {
    const progress = { stable: 1, refused: [{ version: 2, reason: 'GateFailed', message: 'bad', atMs: 0 }] }
    expect(plan({ progress }).progress.candidate).toBeUndefined()
    expect(plan({ progress }, { pin: 2 })).toMatchObject({
      reason: 'RollingOut',
      progress: { stable: 2, refused: [] },
    })
    expect(plan({ progress, versions: [1, 2, 3] }).progress.candidate?.version).toBe(3)
  })
})

it('lists the available versions when the pinned version does not exist', () => {
  const planned = plan({}, { pin: 7 })
  expect(planned.reason).toBe('VersionNotFound')
  expect(planned.message).toBe('spec.rollout.version is 7, but the model only has versions 1, 2')
})

it('moves no node when the pinned version does not exist', () => {
  const planned = plan({ nodes: [node('a', { version: 2 }), node('b')], progress: ON_STEP_1 }, { pin: 7 })
  expect([planned.reason, chosen(planned), planned.progress]).toMatchObject([
    'VersionNotFound',
    'a',
    ON_STEP_1,
  ])
})

describe('removing a pin', () => {
  // `history` lists the versions that were stable in turn. The other versions were skipped.
  it.each([
    { history: [1, 2, 4], pins: [1], reject: [], next: 4 },
    { history: [1, 2, 4], pins: [1], reject: [4], next: 2 },
    { history: [1, 2, 3], pins: [1], reject: [4], next: 3 },
    { history: [1, 2, 3], pins: [2, 1], reject: [4], next: 3 },
    { history: [1, 2, 3], pins: [1, 2], reject: [4], next: 3 },
    { history: [1, 2, 3], pins: [1], reject: [3, 4], next: 2 },
    { history: [1, 2, 4], pins: [1], reject: [2, 4], next: undefined },
    { history: [1], pins: [1], reject: [4], next: undefined },
    { history: [1, 2], pins: [3], reject: [4], next: undefined },
  ])(
    'rolls out $next after $history, pins $pins and rejections $reject',
    ({ history, pins, reject, next }) => {
      const versions = [1, 2, 3, 4]
      let progress: Progress = { stable: history.at(-1)!, previous: history.slice(0, -1), refused: [] }
      for (const pin of pins) ({ progress } = plan({ versions, progress }, { pin, reject }))
      const unpinned = plan({ versions, progress }).progress
      expect([unpinned.stable, unpinned.candidate?.version]).toEqual([pins.at(-1), next])
    },
  )
})

describe('a version that carries the .tflite file of version 2', () => {
  const failed = [{ version: 2, reason: 'GateFailed', message: '', atMs: 0 }]
  const served = { stable: 3, previous: [1, 2], refused: [] }
  it.each<[string, Progress, Partial<RolloutSpec>, number, number[]]>([
    ['stays while that version is good', served, {}, 3, []],
    ['does not start after that version has failed', { stable: 1, refused: failed }, {}, 1, [2, 3]],
    ['is rolled back when the user rejects that version', served, { reject: [2] }, 1, [2, 3]],
    ['stays with a warning if it is pinned', served, { reject: [2], pin: 3 }, 3, [2]],
  ])('%s', (_, before, spec, ...[stable, rejected]) => {
    const { progress, warnings } = plan(
      { versions: [1, 2, 3], fallbacks: new Map([[3, 2]]), progress: before },
      spec,
    )
    expect(progress).toMatchObject({ stable, refused: rejected.map((version) => ({ version })) })
    expect(progress.refused.at(-1)?.reason).toBe(progress.refused[0]?.reason)
    expect(warnings).toHaveLength(spec.pin ? 1 : 0)
  })
})

describe('a follower', () => {
  const failing = { wasNotified: true, failedVersion: 2 }

  it.each([
    [true, 2],
    [false, 1],
  ])('cannot reject a version or hold it up (follower: %s)', (isFollower, stable) => {
    const nodes = [node('site', { ...failing, isFollower }), node('a', { version: 2 })]
    expect(plan({ nodes, progress: ON_STEP_1 }).progress.stable).toBe(stable)
  })

  it('is never a canary, and a fleet of followers gets a warning', () => {
    const { chosen, warnings } = plan({ nodes: [node('site', { isFollower: true })] })
    expect([chosen.size, warnings]).toEqual([0, [expect.stringContaining('spec.rollout.includeSites')]])
  })
})

describe('an untrained version', () => {
  const onSecond = { stable: 2, previous: [1], refused: [] }

  it.each<[string, Partial<PlannerInput>, Partial<RolloutSpec>, number]>([
    ['gives way to its successor without steps', {}, {}, 2],
    ['ends a rollout that had begun', { progress: ON_STEP_1 }, {}, 2],
    ['stays while the rollout is paused', {}, { paused: true }, 1],
    ['stays if its successor is aborted beforehand', {}, { abort: 2 }, 1],
    ['does not return after a rejection', { progress: onSecond }, { reject: [2] }, 2],
    ['returns with a pin', { progress: onSecond }, { pin: 1 }, 1],
  ])('%s', (_name, input, spec, stable) => {
    const { progress } = plan({ untrained: [1], ...input }, spec)
    expect([progress.stable, progress.candidate, progress.previous ?? []]).toEqual([stable, undefined, []])
  })

  it('is passed over by a rejection that has a trained version to return to', () => {
    const progress = { stable: 3, previous: [1, 2], refused: [] }
    expect(plan({ versions: [1, 2, 3], untrained: [2], progress }, { reject: [3] }).progress.stable).toBe(1)
  })
})
