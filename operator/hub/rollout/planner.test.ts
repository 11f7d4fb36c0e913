import { describe, expect, it } from 'vitest'
import type { Plan, Sight, Wanted } from './plan.ts'
import { planRollout } from './planner.ts'
import type { Progress } from './progress.ts'
import type { FleetNode, Portion, Step } from './step-nodes.ts'

const step = (nodes: Portion, minReadyMs: number): Step => ({
  key: `${nodes}/${minReadyMs}`,
  nodes,
  minReadyMs,
})

const WANTED: Wanted = {
  paused: false,
  steps: [step(1, 300), step('50%', 100), step('100%', 0)],
  gates: [],
  maxFailedNodes: 0,
  progressDeadlineMs: 10_000,
}
const ON_STEP_1: Progress = { stable: 1, candidate: { version: 2, step: 0, stepSinceMs: 0 }, refused: [] }

const node = (name: string, changes: Partial<FleetNode> = {}): FleetNode => ({
  name,
  isConnected: true,
  isExpected: false,
  wasTold: false,
  isHeld: false,
  version: 1,
  sinceMs: 0,
  lastReportMs: 0,
  failedVersion: 0,
  ...changes,
})

function plan(changes: Partial<Sight>, wanted: Partial<Wanted> = {}): Plan {
  const planned = planRollout({
    wanted: { ...WANTED, ...wanted },
    versions: [1, 2],
    progress: { stable: 1, refused: [] },
    nodes: ['a', 'b', 'c', 'd'].map((name) => node(name)),
    nowMs: 1_000,
    judge: () => ({ verdict: 'Undecided', share: { low: 0, high: 1 }, total: 0, bad: 0, failedNodes: [] }),
    ...changes,
  })
  if (!planned) throw new Error('expected a plan')
  return planned
}

const chosen = ({ chosen: nodes }: Plan): string => [...nodes].sort().join('')

describe('a further version', () => {
  it.each([
    { what: 'goes to the first node', nodes: [node('a'), node('b')], want: ['RollingOut', 'a'] },
    {
      what: 'passes by who is silent or held',
      nodes: [node('a', { isConnected: false }), node('b', { isHeld: true }), node('c')],
      want: ['RollingOut', 'c'],
    },
    {
      what: 'goes to no other node when the first falls silent before it has answered',
      nodes: [node('a', { isConnected: false, wasTold: true }), node('b')],
      want: ['CanariesLost', 'a'],
    },
    {
      what: 'goes to another node when the owner of the first holds it',
      nodes: [node('a', { isHeld: true, wasTold: true }), node('b')],
      want: ['RollingOut', 'b'],
    },
    {
      what: 'has to answer for a while',
      nodes: [node('a', { version: 2, sinceMs: 900 }), node('b')],
      want: ['Soaking', 'a'],
    },
    {
      what: 'then goes to the next step',
      nodes: [node('a', { version: 2 }), node('b'), node('c'), node('d')],
      want: ['RollingOut', 'ab'],
    },
    {
      what: 'is not promoted by silence',
      nodes: [node('a', { version: 2, isConnected: false }), node('b', { isConnected: false })],
      want: ['CanariesLost', 'a'],
    },
  ])('$what', ({ nodes, want }) => {
    const planned = plan({ nodes, progress: ON_STEP_1 })
    expect([planned.reason, chosen(planned)]).toEqual(want)
  })

  it('ends no step while most of its nodes are on their way back to the hub', () => {
    const stableWhen = (isExpected: boolean) => {
      const away = ['b', 'c', 'd'].map((name) => node(name, { isConnected: false, isExpected }))
      const progress = { ...ON_STEP_1, candidate: { version: 2, step: 1, stepSinceMs: 0 } }
      return plan({ nodes: [node('a', { version: 2 }), ...away], progress }).progress.stable
    }
    expect([true, false].map(stableWhen)).toEqual([1, 2])
  })

  it('becomes the version of the fleet after the last step', () => {
    const nodes = ['a', 'b'].map((name) => node(name, { version: 2 }))
    const planned = plan({
      nodes,
      progress: { ...ON_STEP_1, candidate: { version: 2, step: 2, stepSinceMs: 0 } },
    })
    expect(planned).toMatchObject({ reason: 'AllAgentsUpdated', progress: { stable: 2, refused: [] } })
    expect(planned.progress.candidate).toBeUndefined()
  })

  it.each([
    { what: 'a node holds another', b: { isHeld: true }, reason: 'AllAgentsUpdated' },
    {
      what: 'a node cannot load it',
      b: { problem: { version: 2, reason: 'DiskUnusable', message: '' } },
      reason: 'AgentsFailing',
    },
    { what: 'a node comes back with another', b: {}, reason: 'RollingOut' },
  ])('is $reason when $what', ({ b, reason }) => {
    const nodes = [node('a', { version: 2 }), node('b', b)]
    expect(plan({ nodes, progress: { stable: 2, refused: [] } }).reason).toBe(reason)
  })

  it('is not there before any agent has reported, and stays there when all are offline', () => {
    const offline = { isConnected: false }
    const reasonOf = (version: number) =>
      plan({ nodes: [node('a', { ...offline, version })], versions: [1] }).reason
    expect([0, 1].map(reasonOf)).toEqual(['RollingOut', 'AllAgentsUpdated'])
  })

  it('waits while another is on its way, and then the newest is next', () => {
    expect(plan({ versions: [1, 2, 3, 4], progress: ON_STEP_1 }).progress.candidate?.version).toBe(2)
    const ended = plan({ versions: [1, 2, 3, 4], progress: { stable: 2, refused: [] } })
    expect(ended.progress.candidate?.version).toBe(4)
  })

  it('waits for a pin after a last step below all nodes', () => {
    const steps = [step(1, 0)]
    const planned = plan({ nodes: [node('a', { version: 2 }), node('b')], progress: ON_STEP_1 }, { steps })
    expect([planned.reason, chosen(planned)]).toEqual(['AwaitingPin', 'a'])
  })

  it('stays where it is after the deadline, and goes on if nodes answer', () => {
    const late = { nowMs: 20_000, progress: ON_STEP_1 }
    expect(plan(late).reason).toBe('ProgressDeadlineExceeded')
    const nodes = [node('a', { version: 2 }), node('b'), node('c')]
    expect(plan({ ...late, nodes })).toMatchObject({
      reason: 'RollingOut',
      progress: { candidate: { step: 1 } },
    })
  })

  it('switches no further node while paused', () => {
    const nodes = [node('a', { version: 2 }), node('b')]
    const planned = plan({ nodes, progress: ON_STEP_1 }, { paused: true })
    expect([planned.reason, chosen(planned)]).toEqual(['Paused', 'a'])
    expect(plan({ nodes: [node('a')] }, { paused: true })).toMatchObject({
      reason: 'Paused',
      chosen: new Set(),
    })
  })
})

describe('going back', () => {
  const failing = [node('a', { failedVersion: 2, wasTold: true }), node('b')]

  it('follows when more nodes fail than may', () => {
    const planned = plan({ nodes: failing, progress: ON_STEP_1 })
    expect(planned.reason).toBe('RolledBack')
    expect(planned.progress).toMatchObject({ stable: 1, refused: [{ version: 2, reason: 'NodesFailed' }] })
    expect(planned.chosen.size).toBe(0)
  })

  it('follows while the rollout is paused, too', () => {
    const nodes = [node('a', { failedVersion: 2, wasTold: true }), node('b', { version: 2 })]
    expect(plan({ nodes, progress: ON_STEP_1 }, { paused: true }).reason).toBe('RollingBack')
  })

  it('does not follow from as many as may fail', () => {
    const nodes = [node('a', { failedVersion: 2, wasTold: true }), node('b', { version: 2 }), node('c')]
    const steps = [step(2, 0), step('100%', 0)]
    const planned = plan({ nodes, progress: ON_STEP_1 }, { maxFailedNodes: 1, steps })
    expect(planned.progress.candidate?.step).toBe(1)
  })

  it('follows from a failed gate, and lasts until no node answers with the version', () => {
    const failed = {
      verdict: 'Failed' as const,
      share: { low: 0.1, high: 0.3 },
      total: 90,
      bad: 18,
      failedNodes: [],
    }
    const nodes = [node('a', { version: 2 }), node('b')]
    const gates = [{ metric: 'errorRate', atMost: 0.01 }]
    const planned = plan({ nodes, progress: ON_STEP_1, judge: () => failed }, { gates })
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

  it('does not wait for a node that somebody holds', () => {
    const refused = [{ version: 2, reason: 'GateFailed', message: 'bad', atMs: 0 }]
    const nodes = [node('a', { version: 2, isHeld: true }), node('b')]
    expect(plan({ nodes, progress: { stable: 1, refused } }).reason).toBe('RolledBack')
  })

  it('is for good unless somebody pins the version', () => {
    const progress = { stable: 1, refused: [{ version: 2, reason: 'GateFailed', message: 'bad', atMs: 0 }] }
    expect(plan({ progress }).progress.candidate).toBeUndefined()
    expect(plan({ progress }, { pin: 2 })).toMatchObject({
      reason: 'RollingOut',
      progress: { stable: 2, refused: [] },
    })
    expect(plan({ progress, versions: [1, 2, 3] }).progress.candidate?.version).toBe(3)
  })
})

it('says which versions there are when a pin names none', () => {
  const planned = plan({}, { pin: 7 })
  expect(planned.reason).toBe('VersionNotFound')
  expect(planned.message).toBe('spec.rollout.version is 7; the model has versions 1, 2')
})

it('moves no node for a pin that names no version', () => {
  const planned = plan({ nodes: [node('a', { version: 2 }), node('b')], progress: ON_STEP_1 }, { pin: 7 })
  expect([planned.reason, chosen(planned), planned.progress]).toMatchObject([
    'VersionNotFound',
    'a',
    ON_STEP_1,
  ])
})
