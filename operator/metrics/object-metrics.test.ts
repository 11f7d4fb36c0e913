import { Registry } from 'prom-client'
import { describe, expect, it } from 'vitest'
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { Cache } from '../kube/cache.ts'
import type { Node, Pod } from '../kube/resources.ts'
import type { KubeObject } from '../kube/types.ts'
import { formatTimestamp } from '../runtime/conditions.ts'
import type {
  DeviceProfileResource,
  EdgeModelResource,
  FederatedRoundResource,
  PrivacyBudgetResource,
} from '../runtime/custom-resources.ts'
import { aCampaign } from '../testing/builders.ts'
import { registerObjectMetrics } from './object-metrics.ts'
import { ObjectMetricsSettings } from './settings.ts'

const NOW = 1_000_000
const at = (seconds: number): string => formatTimestamp(seconds * 1000)

let revision = 0

function anObject(name: string, spec: object, status: object | undefined, metadata: object = {}): unknown {
  const identity = { namespace: 'city', name, uid: name, resourceVersion: String(++revision) }
  return { metadata: { ...identity, creationTimestamp: at(100), ...metadata }, spec, status }
}

const condition = (type: string, status: 'True' | 'False' | 'Unknown', reason: string, since = 100) => ({
  type,
  status,
  reason,
  message: 'on edge-1',
  observedGeneration: 1,
  lastTransitionTime: at(since),
})

const campaign = (name: string, status?: FederatedRoundStatus, spec: object = {}, metadata: object = {}) =>
  anObject(name, aCampaign(spec).spec, status, metadata) as FederatedRoundResource

const running = (since: number): FederatedRoundStatus => ({
  phase: 'Training',
  conditions: [
    condition('Ready', 'True', 'RoundRunning'),
    condition('Progressing', 'True', 'RoundRunning', since),
  ],
})

const failed = (reason: string, since: number): FederatedRoundStatus => ({
  phase: 'Failed',
  conditions: [condition('Ready', 'False', reason), condition('Failed', 'True', reason, since)],
})

const model = (reason: string, status: EdgeModelStatus = {}, spec: object = {}) =>
  anObject('m', spec, { conditions: [condition('Ready', 'False', reason)], ...status }) as EdgeModelResource

const issue = (reason: string) => ({ node: 'edge-1', version: 1, reason, message: 'on edge-1' })

const ROUND = {
  round: 2,
  updates: 2,
  wanted: 2,
  samples: 9,
  evaluations: 2,
  metrics: { accuracy: 0.9 },
  trainingLoss: 0.3,
  completedAt: at(500),
}

function setUp(settings: object = {}, isSynced = true) {
  const create = <T extends KubeObject>(): Cache<T> => {
    const cache = new Cache<T>((error) => expect.unreachable(String(error)))
    if (isSynced) cache.receive({ type: 'listed' }, (object) => object)
    return cache
  }
  const caches = {
    campaigns: create<FederatedRoundResource>(),
    models: create<EdgeModelResource>(),
    profiles: create<DeviceProfileResource>(),
    // Never synced, as without the CRD.
    budgets: new Cache<PrivacyBudgetResource>((error) => expect.unreachable(String(error))),
    nodes: create<Node>(),
    ownPods: create<Pod>(),
  }
  const state = { isLeader: true, seconds: NOW }
  const registry = new Registry()
  registerObjectMetrics(registry, {
    caches,
    settings: ObjectMetricsSettings.parse(settings),
    isLeader: () => state.isLeader,
    now: () => state.seconds * 1000,
  })
  /** The samples whose name starts with `tributary_${prefix}`, without that start and the namespace. */
  const scrape = async (prefix = ''): Promise<string[]> =>
    (await registry.metrics())
      .split('\n')
      .filter((line) => line.startsWith(`tributary_${prefix}`))
      .map((line) => line.slice(`tributary_${prefix}`.length).replace('namespace="city",', ''))
  return { ...caches, state, scrape }
}

function put<T extends KubeObject>(cache: Cache<T>, ...objects: T[]): void {
  for (const object of objects) cache.receive({ type: 'applied', object }, (same) => same)
}

describe('campaigns', () => {
  const status = { ...running(200), round: 3, updates: { received: 1, wanted: 2 }, history: [ROUND] }

  it('have their progress and results, until they are deleted', async () => {
    const { campaigns, scrape } = setUp()
    const object = campaign('a', status)
    put(campaigns, object)
    expect(await scrape('campaign_')).toEqual([
      'info{name="a",phase="Training",reason="RoundRunning",model="digits"} 1',
      'round{name="a"} 3',
      'rounds{name="a"} 3',
      'updates{name="a",state="received"} 1',
      'updates{name="a",state="wanted"} 2',
      'last_progress_timestamp_seconds{name="a"} 500',
      'deadline_seconds{name="a"} 180',
      'metric{name="a",metric="trainingLoss"} 0.3',
      'metric{name="a",metric="accuracy"} 0.9',
    ])
    campaigns.receive({ type: 'deleted', object }, (same) => same)
    expect(await scrape('campaign_')).toEqual([])
  })

  it("have the deviation of a guarantee's noise", async () => {
    const { campaigns, scrape } = setUp()
    put(campaigns, campaign('a', { ...status, history: [{ ...ROUND, metricError: 0.03 }] }))
    expect((await scrape('campaign_')).at(-1)).toBe('metric_noise{name="a"} 0.03')
  })

  it('have no results if campaignMetrics is false', async () => {
    const { campaigns, scrape } = setUp({ campaignMetrics: false })
    put(campaigns, campaign('a', status))
    expect(await scrape('campaign_metric')).toEqual([])
  })

  it.each([
    { name: 'without a status', object: campaign('a'), want: [100] },
    { name: 'that resumed', object: campaign('a', { ...running(900), history: [ROUND] }), want: [900] },
    {
      name: 'that resumed and waits',
      object: campaign('a', {
        conditions: [
          condition('Progressing', 'False', 'WaitingForNodes', 950),
          condition('Reconciling', 'True', 'NotEnoughNodes', 900),
        ],
      }),
      want: [900],
    },
    ...['OutsideWindow', 'DataAllowanceUsed', 'LowCharge'].map((reason) => ({
      name: `that pauses with ${reason}`,
      object: campaign('a', {
        conditions: [condition('Ready', 'False', reason), condition('Reconciling', 'True', reason, 200)],
      }),
      want: [],
    })),
    {
      name: 'that waits for nodes after a pause',
      object: campaign('a', {
        waitingSince: at(900),
        conditions: [condition('Reconciling', 'True', 'NotEnoughNodes', 200)],
      }),
      want: [900],
    },
    { name: 'that is suspended mid-round', object: campaign('a', running(200), { suspend: true }), want: [] },
    {
      name: 'being deleted',
      object: campaign('a', running(200), {}, { deletionTimestamp: at(300) }),
      want: [],
    },
    { name: 'that failed', object: campaign('a', failed('MergeDiverged', 300)), want: [] },
    {
      name: 'that completed',
      object: campaign('a', { conditions: [condition('Complete', 'True', 'RoundsDone')] }),
      want: [],
    },
  ])('report the last progress of a campaign $name as $want', async ({ object, want }) => {
    const { campaigns, scrape } = setUp()
    put(campaigns, object)
    expect(await scrape('campaign_last_progress_timestamp_seconds')).toEqual(
      want.map((time) => `{name="a"} ${time}`),
    )
  })

  it('count the three most frequent reasons of nodes, and never repeat free text', async () => {
    const { campaigns, scrape } = setUp()
    const reasons = ['Late', 'DatasetUnreadable', 'edge-1', 'DatasetUnreadable', 'see "edge-1"', 'PodPending']
    put(campaigns, campaign('a', { ...running(200), participants: reasons.map(issue) }))
    expect(await scrape('campaign_problem_nodes')).toEqual([
      '{name="a",reason="DatasetUnreadable"} 2',
      '{name="a",reason="Other"} 2',
      '{name="a",reason="Late"} 1',
    ])
    expect((await scrape()).join()).not.toContain('edge-1')
  })
})

describe('the limit', () => {
  const names = (lines: string[]) => lines.map((line) => /name="([^"]+)"/.exec(line)?.[1])
  const newer = { creationTimestamp: at(NOW) }

  it('keeps problems first, then running campaigns, then the newest, and counts the rest', async () => {
    const { campaigns, scrape } = setUp({ maxObjects: 4 })
    put(
      campaigns,
      campaign('failed-long-ago', failed('MergeDiverged', 200)),
      campaign('suspended', running(200), { suspend: true }, newer),
      campaign('running', running(NOW)),
      campaign('overdue', running(200)),
      campaign('just-failed', failed('MergeDiverged', NOW)),
    )
    expect(names(await scrape('campaign_info'))).toEqual(['just-failed', 'overdue', 'running', 'suspended'])
    expect(await scrape('objects_omitted')).toContain('{kind="FederatedRound"} 1')
    expect(await scrape('objects{')).toEqual([
      'kind="FederatedRound",phase="Failed"} 2',
      'kind="FederatedRound",phase="Training"} 3',
    ])
  })

  it.each([
    { problems: 7, exported: 7 },
    { problems: 25, exported: 20 },
  ])('of 2 gives way to $exported of $problems problems', async ({ problems, exported }) => {
    const { campaigns, scrape } = setUp({ maxObjects: 2 })
    put(campaigns, campaign('healthy', running(NOW), {}, newer))
    put(
      campaigns,
      ...Array.from({ length: problems }, (_, index) => campaign(`overdue-${index}`, running(200))),
    )
    const found = names(await scrape('campaign_info'))
    expect(found).toHaveLength(exported)
    expect(found).not.toContain('healthy')
    expect(await scrape('objects_omitted')).toContain(`{kind="FederatedRound"} ${problems + 1 - exported}`)
  })
})

describe('replicas', () => {
  it('export nothing on standby', async () => {
    const { campaigns, state, scrape } = setUp()
    put(campaigns, campaign('a'))
    expect(await scrape()).not.toEqual([])
    state.isLeader = false
    expect(await scrape()).toEqual([])
  })

  it('export nothing from incomplete caches', async () => {
    const { campaigns, scrape } = setUp({}, false)
    put(campaigns, campaign('a'))
    expect(await scrape()).toEqual([])
  })
})

describe('models', () => {
  it('count all agents, including those that the status does not list', async () => {
    const { models, scrape } = setUp()
    const agents = ['DiskUnusable', 'Held', 'NodeUnreachable'].map(issue)
    put(
      models,
      model('RollingOut', {
        updated: '900/1000',
        agents,
        unlistedAgents: { DiskUnusable: 9, NotConnected: 4 },
      }),
    )
    expect(await scrape('model_agents')).toEqual([
      '{name="m",state="updated"} 900',
      '{name="m",state="behind"} 85',
      '{name="m",state="failing"} 10',
      '{name="m",state="unreachable"} 5',
    ])
    expect(await scrape('model_failing_agents')).toEqual(['{name="m",reason="DiskUnusable"} 10'])
  })

  it('have their step and gates', async () => {
    const { models, scrape } = setUp()
    const gates = [{ metric: 'errorRate', verdict: 'Undecided', low: 0, high: 1, value: 0.01, count: 40 }]
    const rollout = { stableVersion: 1, candidateVersion: 2, step: '2/3', gates, heldNodes: 0 }
    put(models, model('Measuring', { latestVersion: 'v2', rollout }, { rollout: {} }))
    expect(await scrape('rollout_')).toEqual(['step{name="m"} 2', 'steps{name="m"} 3', 'paused{name="m"} 0'])
    expect(await scrape('gate_')).toEqual([
      'info{name="m",gate="errorRate",verdict="Undecided"} 1',
      'value{name="m",gate="errorRate"} 0.01',
      'samples{name="m",gate="errorRate"} 40',
    ])
    expect(await scrape('model_version')).toEqual([
      '{name="m",role="target"} 2',
      '{name="m",role="stable"} 1',
      '{name="m",role="candidate"} 2',
    ])
  })

  it.each([
    { reason: 'ProgressDeadlineExceeded', agent: 'Held', paused: false, want: ['ProgressDeadlineExceeded'] },
    { reason: 'AgentsNotConnected', agent: 'NotConnected', paused: false, want: ['AgentsNotConnected'] },
    { reason: 'Soaking', agent: 'ModelUnusable', paused: false, want: ['AgentsFailing'] },
    { reason: 'AgentsFailing', agent: 'ModelUnusable', paused: true, want: [] },
    { reason: 'WaitingForWindow', agent: 'DownloadFailed', paused: false, want: [] },
    { reason: 'AwaitingConfirmation', agent: 'NotLoadedYet', paused: false, want: [] },
    { reason: 'NodesNotReady', agent: 'NodeUnreachable', paused: false, want: [] },
    { reason: 'HubUnreachable', agent: 'ModelUnusable', paused: false, want: [] },
  ])('with $reason, an agent $agent and paused $paused are blocked by $want', async (given) => {
    const { models, scrape } = setUp()
    put(models, model(given.reason, { agents: [issue(given.agent)] }, { rollout: { paused: given.paused } }))
    expect(await scrape('rollout_blocked')).toEqual(
      given.want.map((reason) => `{name="m",reason="${reason}"} 1`),
    )
  })
})

describe('rollbacks', () => {
  const before = model('Measuring', { rollout: { heldNodes: 0, refusedVersions: [2] } })
  const after = (cause: { reason: string; gate?: string }, rollout: object = {}) =>
    model(
      'RollingOut',
      { rollout: { heldNodes: 0, refusedVersions: [2, 3], rejection: { version: 3, ...cause } } },
      { rollout },
    )
  const GATE = { reason: 'GateFailed', gate: 'errorRate' }

  it.each([
    { name: 'a failed gate', changes: [before, after(GATE)], want: ['reason="GateFailed",gate="errorRate"'] },
    {
      name: 'failed nodes',
      changes: [before, after({ reason: 'NodesFailed' })],
      want: ['reason="NodesFailed",gate=""'],
    },
    {
      name: 'an abort',
      changes: [before, after({ reason: 'Aborted' }, { abort: { version: 3 } })],
      want: [],
    },
    {
      name: 'a rejection by the user',
      changes: [before, after({ reason: 'Rejected' }, { reject: { versions: [3] } })],
      want: [],
    },
    {
      name: 'a lost version that the user skipped',
      changes: [before, { ...after({ reason: 'Rejected' }), spec: { recovery: { skipVersions: [3] } } }],
      want: [],
    },
    { name: 'a rollback before the start', changes: [after(GATE), after(GATE)], want: [] },
    { name: 'a restored status', changes: [model('Admitting'), after(GATE)], want: [] },
  ])('after $name are $want, although the next rollout has begun', async ({ changes, want }) => {
    const { models, state, scrape } = setUp()
    put(models, ...changes)
    state.seconds += 60
    expect(await scrape('rollout_rollback_timestamp_seconds')).toEqual(
      want.map((labels) => `{name="m",version="3",${labels}} ${NOW}`),
    )
  })
})

describe('the hub', () => {
  it('has lost data until its models recover, and that time is remembered', async () => {
    const { models, campaigns, state, scrape } = setUp()
    expect(await scrape('hub_data_lost')).toEqual([])
    put(models, model('HubDataLost'))
    state.seconds += 10
    expect(await scrape('hub_data_lost_timestamp_seconds')).toEqual([`{kind="EdgeModel"} ${NOW + 10}`])
    put(models, model('AllAgentsUpdated'))
    put(campaigns, campaign('a', failed('HubDataLost', 700)))
    state.seconds += 10
    expect(await scrape('hub_data_lost_timestamp_seconds')).toEqual([
      `{kind="EdgeModel"} ${NOW}`,
      '{kind="FederatedRound"} 700',
    ])
  })

  it("has its pod's problem as a reason", async () => {
    const { ownPods, scrape } = setUp()
    expect(await scrape('hub_pod_problem')).toEqual(['{reason="PodMissing"} 1'])
    const containerStatuses = [{ name: 'hub', state: { waiting: { reason: 'CrashLoopBackOff' } } }]
    const labels = { 'app.kubernetes.io/component': 'hub' }
    put(
      ownPods,
      anObject(
        'hub',
        { nodeName: 'cloud-1', containers: [] },
        { phase: 'Running', containerStatuses },
        { labels },
      ) as Pod,
    )
    expect(await scrape('hub_pod_problem')).toEqual(['{reason="CrashLoopBackOff"} 1'])
  })
})

it('exports the collectors and actuators of a profile', async () => {
  const { profiles, scrape } = setUp()
  const status = {
    expectedCollectors: 4,
    collectors: 3,
    failingCollectors: 1,
    droppedReadings: 8,
    actuators: [{ name: 'signals', failSafeDevices: 2 }],
    conditions: [condition('Ready', 'True', 'NodesMatched'), condition('Collecting', 'False', 'NoReadings')],
  }
  put(profiles, anObject('p', {}, status) as DeviceProfileResource)
  expect(await scrape('profile_')).toEqual([
    'info{name="p",reason="NoReadings"} 1',
    'collectors{name="p",state="expected"} 4',
    'collectors{name="p",state="connected"} 3',
    'collectors{name="p",state="failing"} 1',
    'dropped_readings{name="p"} 8',
  ])
  expect(await scrape('actuator_fail_safe_devices')).toEqual(['{name="p",actuator="signals"} 2'])
})

it("exports a budget's spent and reserved epsilon beside its limit", async () => {
  const { budgets, scrape } = setUp()
  const entry = {
    campaign: 'a',
    uid: 'a',
    createdAt: '2026-01-01T00:00:00Z',
    reserved: 30,
    spent: 20,
    lastRound: 20,
    mechanism: { type: 'Nodes', noiseMultiplier: 4 } as const,
  }
  const spec = { dataset: 'scans', protects: 'Nodes', epsilon: 8, delta: 1e-6 }
  const account = { formatVersion: 1, revision: 1, entries: [entry] }
  put(budgets, { ...(anObject('scans', spec, {}) as PrivacyBudgetResource), account })
  expect((await scrape('budget_')).map((line) => line.replace(/(\.\d{3})\d+/, '$1'))).toEqual([
    'epsilon{name="scans",state="spent"} 5.953',
    'epsilon{name="scans",state="reserved"} 7.515',
    'epsilon{name="scans",state="limit"} 8',
  ])
})
