// Records what the statuses and the `nodes` API report for every combination of a node's circumstances. A golden file
// lists each distinct result once, with the number of combinations that give it and the first of them.
import { expect, it } from 'vitest'
import { COMPONENTS, LABELS, TRAINER_CONTAINER } from '#crds/common/names.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { ModelState, ModelVersion, RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { NodeFacts } from '#federation/wire/node-roster.ts'
import type { Resource } from '#federation/wire/subresources.ts'
import { CampaignActivity } from '#hub/api/subresources/nodes/campaign-activity.ts'
import type { NodeResults } from '#hub/api/subresources/nodes/campaign-results.ts'
import { listModelNodes } from '#hub/api/subresources/nodes/model-nodes.ts'
import type { Model } from '#hub/models/stored-model.ts'
import { buildCollectorStatus, buildOfflineStatus } from '#operator/device-profile/collector-status.ts'
import {
  aCollection,
  aModelSpec,
  aSensorProfile,
  settings,
} from '#operator/device-profile/testing/builders.ts'
import { hasAgentInGracePeriod, summarizeAgents } from '#operator/edge-model/agent-summary.ts'
import { withNodeFailure } from '#operator/federated-round/status/node-failure.ts'
import { listParticipantIssues } from '#operator/federated-round/status/participant-issues.ts'
import { findRetainedPods } from '#operator/federated-round/training-pod/retained-logs.ts'
import { DATA_VOLUME } from '#operator/federated-round/training-pod/profile-config.ts'
import { Cache } from '#operator/kube/cache.ts'
import type { Node, Pod } from '#operator/kube/resources.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { indexAgentPods } from '#operator/runtime/system-pods.ts'
import { toNodeView, toPodView, toTrainingPodView } from '#operator/runtime/views.ts'
import * as build from '#operator/testing/builders.ts'
import { buildRoster } from './roster.ts'

const NOW = build.T0 + 3_600_000
const ago = (seconds: number): number => NOW - seconds * 1000
const toTime = (ms: number): string => new Date(ms).toISOString()

type Choice<Axes> = { [Axis in keyof Axes]: Axes[Axis][keyof Axes[Axis]] }

async function record<Axes extends Record<string, Record<string, unknown>>>(
  file: string,
  axes: Axes,
  run: (choice: Choice<Axes>) => unknown,
): Promise<void> {
  let cases = [{ label: '', choice: {} }]
  for (const [axis, values] of Object.entries(axes))
    cases = cases.flatMap(({ label, choice }) =>
      Object.entries(values).map(([name, value]) => ({
        label: `${label} ${axis}=${name}`,
        choice: { ...choice, [axis]: value },
      })),
    )
  const groups = Map.groupBy(cases, ({ choice }) => JSON.stringify(run(choice as Choice<Axes>)))
  const lines = [...groups].map(([result, all]) => `${all.length} like${all[0]?.label}\n  ${result}\n`)
  await expect(lines.join('')).toMatchFileSnapshot(`testdata/golden/${file}.txt`)
}

function aCache<T extends KubeObject>(...objects: (object | undefined)[]): Cache<T> {
  const cache = new Cache<T>(() => undefined)
  cache.receive({ type: 'page', objects: objects.filter(Boolean) as T[] }, (object) => object)
  return cache
}

const aNode = (status: string | undefined, { spec = {}, labels = {}, sinceMs = build.T0 } = {}): Node =>
  ({
    metadata: { name: 'a', labels: { site: 'north', ...labels } },
    spec,
    status: { conditions: status ? [{ type: 'Ready', status, lastTransitionTime: toTime(sinceMs) }] : [] },
  }) as unknown as Node

const READINESS = {
  ready: aNode('True'),
  returned: aNode('True', { sinceMs: ago(119) }),
  clockAhead: aNode('True', { sinceMs: ago(-120) }),
  notReady: aNode('False'),
  unreachable: aNode('Unknown'),
  neverReported: aNode(undefined),
}
const NODES = {
  ...READINESS,
  cordoned: aNode('True', { spec: { unschedulable: true } }),
  tainted: aNode('True', { spec: { taints: [{ key: 'busy', effect: 'NoSchedule' }] } }),
  taintedWithValue: aNode('True', { spec: { taints: [{ key: 'gpu', value: 'no', effect: 'NoExecute' }] } }),
  windows: aNode('True', { labels: { 'kubernetes.io/os': 'windows' } }),
}

function aPod(component: string, status: object, { spec = {}, metadata = {} } = {}): Pod {
  const labels = {
    [LABELS.federatedRound]: 'uid',
    [LABELS.deviceProfile]: 'uid',
    [LABELS.component]: component,
  }
  return {
    metadata: {
      namespace: 'city',
      name: `${component}-a`,
      labels,
      creationTimestamp: toTime(ago(60)),
      ...metadata,
    },
    spec: { nodeName: 'a', containers: [], ...spec },
    status: { phase: 'Running', ...status },
  } as unknown as Pod
}

const waiting = (reason: string, message = '') => ({ waiting: { reason, message } })
const exited = (reason: string) => ({ terminated: { reason, exitCode: 137 } })
const CRASHING = { containerStatuses: [{ name: 'main', state: waiting('CrashLoopBackOff', 'back-off 5m') }] }
const KEYS = { reason: 'KeysChanged', message: 'delete the pod' }
const listFailingPods = (component: string) => ({
  none: undefined,
  crashing: aPod(component, CRASHING),
  verbose: aPod(component, { reason: 'R'.repeat(70), message: 'long '.repeat(110) }),
  keysChanged: aPod(component, KEYS),
})

const TERMS = [{ matchFields: [{ values: ['a'] }] }]
const UNBOUND = {
  nodeName: '',
  affinity: {
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: TERMS } },
  },
}
const NO_ROOM = { type: 'PodScheduled', status: 'False', message: 'no memory' }
const TRAINING_PODS = {
  ...listFailingPods('training'),
  running: aPod('training', {}),
  old: aPod('training', {}, { metadata: { creationTimestamp: toTime(ago(120)) } }),
  starting: aPod('training', { phase: 'Pending' }),
  unbound: aPod('training', { phase: 'Pending' }, { spec: UNBOUND }),
  unschedulable: aPod('training', { phase: 'Pending', conditions: [NO_ROOM] }, { spec: UNBOUND }),
  evicted: aPod('training', { phase: 'Failed', reason: 'Evicted', message: 'disk pressure' }),
  rejected: aPod('training', { phase: 'Failed', reason: 'OutOfcpu' }),
  succeeded: aPod('training', { phase: 'Succeeded' }),
  deleting: aPod('training', {}, { metadata: { deletionTimestamp: toTime(NOW) } }),
}

const aTrainerPod = (state: object, lastState = {}, status = {}, changes = {}): Pod =>
  aPod(
    'training',
    { initContainerStatuses: [{ name: TRAINER_CONTAINER, state, lastState }], ...status },
    changes,
  )
const awaitingFile = (seconds: number): Pod =>
  aTrainerPod(
    waiting('PodInitializing'),
    {},
    { phase: 'Pending' },
    {
      spec: { volumes: [{ name: DATA_VOLUME, hostPath: { type: 'File', path: '/srv/a.csv' } }] },
      metadata: { creationTimestamp: toTime(ago(seconds)) },
    },
  )
const TRAINER_PODS = {
  none: undefined,
  running: aTrainerPod({}),
  restarted: aTrainerPod({}, exited('OOMKilled')),
  noImage: aTrainerPod(waiting('ErrImagePull')),
  noCommand: aTrainerPod(exited('StartError')),
  outOfMemory: aTrainerPod(exited('OOMKilled')),
  crashLoop: aTrainerPod(waiting('CrashLoopBackOff'), exited('Error')),
  failed: aTrainerPod(exited('Error'), {}, { phase: 'Failed', reason: 'Evicted' }),
  keysChanged: aTrainerPod(exited('Error'), {}, KEYS),
  mounting: awaitingFile(59),
  noFile: awaitingFile(60),
}

const anObject = (name: string, spec: object): KubeObject =>
  ({
    metadata: { namespace: 'city', name, uid: 'uid', creationTimestamp: toTime(build.T0) },
    spec,
  }) as unknown as KubeObject

function getRoster(resource: Resource, spec: object, node: Node, pods: (Pod | undefined)[]) {
  const caches = {
    nodes: aCache<Node>(node),
    pods: aCache<Pod>(...pods),
    ownPods: aCache<Pod>(...pods),
    profiles: aCache<never>(anObject('gateway', build.aProfile().spec)),
    models: aCache<never>(),
  }
  const collector = { ...settings.collector, tolerations: [] }
  return buildRoster({ caches, collector, nowMs: NOW }, resource, anObject('any', spec)).groups
}

const CAMPAIGN = build.aCampaign()
const ROUNDS = {
  open: build.aRoundState({ participants: ['a'] }),
  closed: build.aRoundState({ participants: ['a'], phase: Phase.EVALUATING }),
  closedEarly: build.aRoundState({ participants: ['a'], phase: Phase.SHORT, reason: 'QuorumOutOfReach' }),
  ofOthers: build.aRoundState({ participants: [] }),
}
const failure = (failureReason: string, failureMessage = 'its report') => ({ failureReason, failureMessage })

function observe(node: Node | undefined, pod: Pod | undefined, report: object, current = ROUNDS.open) {
  return build.anObservation({
    now: NOW,
    campaign: CAMPAIGN,
    nodes: node ? [toNodeView(node)] : [],
    pods: pod ? [toTrainingPodView(pod)] : [],
    hub: build.aHubState({ current, participants: [build.aParticipant('a', report)] }),
  })
}

it("records a campaign's status", () => {
  const report = {
    connected: {},
    disconnected: { connected: false },
    accepted: { updateAccepted: true },
    otherColumns: { updateAccepted: true, otherColumns: true },
    cutOff: { cutOff: true },
    failed: failure('DatasetUnreadable'),
    failedEarlier: { ...failure('DatasetUnreadable'), round: 0 },
  }
  const axes = { node: { ...NODES, gone: undefined }, pod: TRAINING_PODS, report, round: ROUNDS }
  return record('campaign-status', axes, (c) =>
    listParticipantIssues(observe(c.node, c.pod, c.report, c.round)),
  )
})

it('records the status of a campaign with a container trainer, and whether it keeps the pod', () => {
  const { spec } = build.aCampaign({
    training: undefined,
    trainer: { type: 'Container', container: { image: 'r.io/t:1' } },
  })
  const profile = build.aProfile()
  const datasets = profile.spec.datasets.map((dataset) => ({ ...dataset, allowTrainers: true }))
  const hung = {
    node: 'a',
    reason: 'TrainerHung',
    message: 'it hung; see kubectl logs -n city old -c trainer',
    details: { hasTrainerLog: true },
  }
  const axes = {
    node: { ready: NODES.ready, unreachable: NODES.unreachable },
    pod: TRAINER_PODS,
    report: {
      connected: {},
      disconnected: { connected: false },
      unreadable: failure('DatasetUnreadable'),
      crashed: failure('TrainerCrashed'),
      silent: failure('TrainerUnresponsive', ''),
      verbose: failure('TrainerFailed', 'long '.repeat(110)),
    },
    round: { open: ROUNDS.open, closed: ROUNDS.closed },
    before: { healthy: [], hung: [hung] },
    dataset: { open: { ...profile, spec: { ...profile.spec, datasets } }, closed: profile },
  }
  const ended = {
    type: 'Failed',
    status: 'True',
    reason: '',
    message: '',
    lastTransitionTime: toTime(NOW),
  } as const
  return record('trainer-status', axes, (c) => {
    const observed = {
      ...observe(c.node, c.pod, c.report, c.round),
      campaign: { ...CAMPAIGN, spec, status: { participants: c.before } },
      profiles: [c.dataset],
      allowedTrainers: [{ image: 'r.io/t:1', namespaces: ['city'] }],
    }
    const participants = listParticipantIssues(observed)
    const { names } = findRetainedPods(observed, { participants, conditions: [ended] })
    const suffix =
      c.report === axes.report.connected
        ? withNodeFailure(observed, { reason: 'RetryingRound', message: '' }).message
        : undefined
    return { participants, retained: names.size, suffix }
  })
})

it("records a campaign's roster", () => {
  const pod = { ...TRAINER_PODS, trainerWithChangedKeys: TRAINER_PODS.keysChanged, ...TRAINING_PODS }
  return record('campaign-roster', { node: NODES, pod, suspend: { no: false, yes: true } }, (c) =>
    getRoster('federatedrounds', { ...CAMPAIGN.spec, suspend: c.suspend }, c.node, [c.pod]),
  )
})

const AGENT_PODS = { server: listFailingPods('agent'), fetcher: listFailingPods('agent-fetcher') }
const served = (version: number) => ({ version, digest: `digest-${version}` })
const AGENTS = {
  none: undefined,
  empty: served(0),
  behind: served(1),
  allowed: served(2),
  updated: served(3),
  otherDigest: { version: 3, digest: 'other' },
  failed: { ...served(1), ...failure('ModelUnusable'), failedVersion: 3 },
  failedEarlier: { ...served(1), ...failure('ModelUnusable'), failedVersion: 2 },
  updatedAfterFailure: { ...served(3), ...failure('ModelFailing'), failedVersion: 3 },
}
const HOLDS = { no: [0, []], override: [ago(600), []], label: [0, ['a']], both: [ago(600), ['a']] } as const

it("records a model's status", () => {
  const silentSince = {
    connected: undefined,
    unknown: 0,
    recently: ago(119),
    long: ago(120),
    ahead: ago(-200),
  }
  const versions = [3, 2].map((version) => ModelVersion.fromPartial(served(version)))
  const { none, crashing, verbose, keysChanged } = AGENT_PODS.fetcher
  const pods = {
    none: [none],
    server: [AGENT_PODS.server.crashing, crashing],
    verbose: [AGENT_PODS.server.verbose, verbose],
    fetcher: [crashing],
    keysChanged: [keysChanged],
  }
  return record('model-status', { node: READINESS, pods, agent: AGENTS, silentSince, hold: HOLDS }, (c) => {
    const [heldSinceUnixMs, heldByLabel] = c.hold
    const connection = { connected: c.silentSince === undefined, silentSinceUnixMs: c.silentSince ?? 0 }
    const state = ModelState.fromPartial({
      agents: c.agent ? [{ node: 'a', heldSinceUnixMs, ...c.agent, ...connection }] : [],
    })
    const serving = [toNodeView(c.node)]
    const context = { now: NOW, agentPods: indexAgentPods(aCache<Pod>(...c.pods)) }
    const { behind, disconnected, updated } = summarizeAgents(
      state,
      { versions, serving, heldByLabel },
      context,
    )
    const isInGrace =
      c.pods === pods.none && c.agent === AGENTS.updated && hasAgentInGracePeriod(state, serving, context)
    return { behind, disconnected, updated, isInGrace }
  })
})

it("records a model's roster", () => {
  const spec = { ...aModelSpec('speed'), serving: { nodeSelector: {} } }
  return record('model-roster', { node: NODES, ...AGENT_PODS }, (c) =>
    getRoster('edgemodels', spec, c.node, [c.server, c.fetcher]),
  )
})

it("records a profile's status and roster", () => {
  const profile = aSensorProfile()
  const deleting = aPod(COMPONENTS.collector, CRASHING, { metadata: { deletionTimestamp: toTime(NOW) } })
  const pod = { ...listFailingPods(COMPONENTS.collector), deleting }
  const problems = {
    no: [],
    yes: [{ node: 'a', source: 'plc', reason: 'SourceUnreachable', message: 'refused' }],
  }
  return record('profile', { node: NODES, pod, problems }, (c) => {
    const nodes = [toNodeView(c.node)]
    const collection = aCollection({ problems: c.problems }, { pods: c.pod ? [toPodView(c.pod)] : [] })
    return {
      status: buildCollectorStatus(profile, nodes, collection).problemNodes,
      withoutCollectors: buildOfflineStatus(nodes).problemNodes,
      roster: getRoster('deviceprofiles', profile.spec, c.node, [c.pod]),
    }
  })
})

const FACTS = {
  healthy: {},
  starting: { startedMs: ago(10) },
  idle: { cause: { state: 'Idle' } },
  failed: { cause: { state: 'Failed', reason: 'PodFailed', message: 'of the operator' } },
  unreachable: { cause: { state: 'Unreachable', reason: 'NodeUnreachable', message: 'of the operator' } },
} satisfies Record<string, Partial<NodeFacts>>
const LAST_SEEN = {
  connected: undefined,
  never: 0,
  now: ago(2.9),
  recently: ago(3),
  long: ago(11),
  ahead: ago(-3),
}

it("records the hub's list of a model's nodes", () => {
  const target = { three: { version: served(3) }, none: undefined }
  const axes = {
    facts: FACTS,
    lastSeen: LAST_SEEN,
    agent: AGENTS,
    hold: HOLDS,
    target,
    prepared: { no: 0, yes: 3 },
  }
  return record('model-nodes', axes, (c) => {
    const [heldSinceUnixMs, heldNodes] = c.hold
    const agent = {
      record: c.agent && { ...failure('', ''), ...c.agent },
      isConnected: c.lastSeen === undefined,
      silentSinceMs: c.lastSeen,
      details: { heldSinceUnixMs, preparedVersion: c.prepared },
    }
    const model = {
      isActive: true,
      plan: { rollout: { heldNodes } },
      agents: { of: () => agent },
      getTarget: () => c.target,
    }
    const roster = { groups: [{ zone: '-', nodes: ['a'], ...c.facts }], notes: [] }
    const request = { uid: '', namespace: '', roster, nowMs: NOW }
    const [{ state, reason, message } = {}] = listModelNodes(model as unknown as Model, request).getPage(
      {},
    ).items
    return [state, reason, message]
  })
})

it("records the hub's list of a campaign's nodes", () => {
  const either = { no: false, yes: true }
  return record(
    'campaign-nodes',
    { facts: FACTS, lastSeen: LAST_SEEN, chosen: either, otherColumns: either },
    (c) => {
      const columns = { a: c.otherColumns ? 'x' : 'y', b: 'y', c: 'y' }
      const reports = Object.entries(columns).map(
        ([participant, columns]) => [participant, { participant, columns }] as const,
      )
      const current = {
        number: 1,
        closed: true,
        evaluations: new Map(reports),
        scores: { records: new Map() },
        isChosen: () => c.chosen,
        isCollecting: () => true,
        getFailure: () => undefined,
      }
      const presence = {
        isConnected: () => c.lastSeen === undefined,
        get: () => ({ lastSeenMs: c.lastSeen ?? 0 }),
        getReportedState: () => undefined,
        getZone: () => undefined,
        trainsFrom: () => undefined,
      }
      const campaign = {
        current,
        presence,
        plan: {},
        rounds: new Map([[1, current]]),
        counted: { get: () => new Set() },
        rejections: { byNode: new Map() },
      }
      const results = { rounds: [], findData: () => undefined }
      const activity = new CampaignActivity(
        campaign as unknown as Campaign,
        results as unknown as NodeResults,
      )
      return activity.diagnose('a', { zone: '-', ...c.facts }, NOW)
    },
  )
})
