// Observations of every kind, which the golden files and the rewording test pass through the operator's decisions.
import { FINALIZER } from '#crds/common/names.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import {
  AgentState,
  CollectionState,
  type DeepPartial,
  ModelState,
  ModelState_Phase as ModelPhase,
  RoundState_Phase as Phase,
  CampaignState,
} from '#federation/wire/generated/tributary.ts'
import type { Observation as ProfileObservation } from '#operator/device-profile/observe.ts'
import { aCollection, aSensorProfile } from '#operator/device-profile/testing/builders.ts'
import type { Observation as ModelObservation } from '#operator/edge-model/types.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import {
  aCampaign,
  aNode,
  anObservation,
  aPod,
  aProfile,
  aRoundState,
  T0,
} from '#operator/testing/builders.ts'
import { IMPORTED } from '#operator/testing/imported-source.ts'
import { all, HUB_AWAY, inRound, short } from './diagnosis.ts'
import { at, NOW } from './objects.ts'

const hub = (state: DeepPartial<CampaignState>): Partial<Observation> => ({
  hub: { kind: 'known', state: CampaignState.fromPartial({ uid: 'uid-round', known: true, ...state }) },
})
const spec = (changes: object, status?: object): Partial<Observation> => ({
  campaign: aCampaign(changes, { status }),
})
const done = (round: number, changes: object = {}) =>
  aRoundState({ round, phase: Phase.DONE, received: 3, evaluations: 3, metrics: { loss: 0.5 }, ...changes })
const finished = (changes: object = {}) =>
  hub({ current: done(3), publishedRound: 3, publishedVersion: 2, ...changes })
const admitted = (state: 'NotYet' | 'Refused'): Partial<Observation> => ({
  model: { uid: 'uid-model', admitted: state, message: 'from the hub', agents: [] },
})
const offline = ['b', 'c'].map((name) => aNode(name, { ready: 'Unknown' }))
const narrow = { profiles: ['gateway'], nodeSelector: { matchLabels: { site: 'south' } } }
const windows = (schedule: string) => ({
  participants: { profiles: ['gateway'], windows: [{ schedule, durationSeconds: 3600 }] },
})
const deleted = (maxOfflineSeconds: number): Partial<Observation> => ({
  campaign: aCampaign({ maxOfflineSeconds }, { deleting: true, deletedAt: T0 - 100_000 }),
  pods: [aPod('a')],
})
const secure = {
  completion: { minUpdates: 4, deadlineSeconds: 60 },
  privacy: { secureAggregation: { minMembers: 4 } },
}

export const CAMPAIGNS: Record<string, Observation> = Object.fromEntries(
  Object.entries<Partial<Observation>>({
    planned: {},
    collecting: inRound({}),
    merging: inRound({}, { phase: Phase.MERGING, received: 3, message: 'from the hub' }),
    evaluating: inRound({}, { phase: Phase.EVALUATING }),
    publishing: hub({ current: done(3) }),
    complete: finished(),
    'target reached': { ...finished(), ...spec({ until: { metric: 'loss', atMost: 0.6 } }) },
    'no evaluations': finished({ current: done(3, { evaluations: 0, metrics: {} }) }),
    'metric missing': { ...finished(), ...spec({ evaluation: { metrics: ['accuracy'] } }) },
    'compiler warning': finished({ warnings: { messages: ['from the hub'] } }),
    'not finite': hub({ current: done(3), divergence: { sinceRound: 1 } }),
    'hub unreachable': HUB_AWAY,
    'hub disk full': inRound({}, { reason: 'DiskFull', message: 'from the hub' }),
    'merge diverged': hub({ failureReason: 'MergeDiverged', failureMessage: 'from the hub' }),
    'model missing': { model: undefined },
    'model not admitted': admitted('NotYet'),
    'model rejected': admitted('Refused'),
    'model replaced': hub({ modelUid: 'another' }),
    'profile missing': { missingProfiles: ['gateway'], profiles: [] },
    'data set missing': spec({ dataset: 'other' }),
    'no nodes': { nodes: [] },
    'no nodes for too long': { nodes: [], ...spec({ startDeadlineSeconds: 1 }, { waitingSince: at(0) }) },
    'offline nodes': { nodes: [aNode('a'), ...offline] },
    'offline nodes for too long': {
      nodes: [aNode('a'), ...offline],
      ...spec({ startDeadlineSeconds: 1 }, { waitingSince: at(0) }),
    },
    'narrow selector': spec({ participants: narrow }),
    'too few for a group': { ...spec(secure), ...hub({ known: false }) },
    'outside the window': spec(windows('0 12 * * *')),
    'window never opens': spec(windows('0 0 30 2 *')),
    suspended: spec({ suspend: true }),
    'too long': spec({ activeDeadlineSeconds: 1 }),
    retrying: inRound(all('DatasetUnreadable'), short(1)),
    'retrying with a quorum': inRound({}, short(1, 2)),
    'no quorum': inRound(all('TrainingDiverged'), short(3)),
    'quorum not mergeable': inRound({}, short(4, 2)),
    deleting: deleted(600),
    'deleting for too long': deleted(60),
  }).map(([name, changes]) => [name, anObservation(changes)]),
)

const V1 = { version: 1, digest: 'sha256:1', createdUnixMs: T0 }
const V2 = { version: 2, digest: 'sha256:2', createdUnixMs: T0 }
const agents = (...versions: number[]) =>
  versions.map((version, index) =>
    AgentState.fromPartial({
      node: 'ab'.charAt(index),
      version,
      digest: `sha256:${version}`,
      connected: true,
    }),
  )
const ready = { phase: ModelPhase.READY, parameterCount: 10, versions: [V2, V1], agents: agents(2, 2) }

function observeModel(state: DeepPartial<ModelState> | undefined, changes: object = {}): ModelObservation {
  const source = { storageUri: 'configmap://digits/model.onnx' }
  const serving = { nodeSelector: { matchLabels: { site: 'north' } } }
  const identity = { namespace: 'city', name: 'digits', uid: 'uid-model', resourceVersion: '1' }
  const lifecycle = { generation: 1, createdAt: T0, deleting: false, finalizers: [FINALIZER] }
  return {
    now: NOW,
    model: {
      ...identity,
      ...lifecycle,
      spec: EdgeModelSpec.parse({ source, serving, ...changes }),
      status: undefined,
    },
    nodes: [aNode('a'), aNode('b')],
    campaigns: [],
    agentPods: { serving: new Map(), fetching: new Map() },
    hub: state
      ? { kind: 'known', state: ModelState.fromPartial({ uid: 'uid-model', source: IMPORTED, ...state }) }
      : { kind: 'unreachable', message: 'connection refused' },
  }
}

const rollingOut = (reason: string, message: string, changes: object = {}): ModelObservation =>
  observeModel(
    { ...ready, agents: agents(1, 1), rollout: { stable: 1, reason, message, ...changes } },
    { rollout: { steps: [{ nodes: 1 }], gates: [{ metric: 'errorRate', atMost: 0.1 }] } },
  )
const rolledBack = (lastRejection: string, reason: string, gate?: string): ModelObservation =>
  rollingOut('RolledBack', `${lastRejection}; 2 of 2 connected nodes serve version 1`, {
    refused: [2],
    lastRejection,
    rejection: { version: 2, reason, gate },
  })
const gate = (verdict: string, total: number) => ({
  candidate: 2,
  gates: [{ metric: 'errorRate', verdict, total }],
})
const exported = (place: object): ModelObservation =>
  observeModel(
    { ...ready, places: [{ storageUri: 's3://models/digits', ...place }] },
    { publishTo: [{ storageUri: 's3://models/digits' }] },
  )
const retraining = { federatedRoundRef: { name: 'nightly' }, drift: { nodesPercent: 50 } }

export const MODELS: Record<string, ModelObservation> = {
  served: observeModel(ready),
  'not served': observeModel(ready, { serving: undefined }),
  admitting: observeModel({ phase: ModelPhase.ADMITTING }),
  rejected: observeModel({ phase: ModelPhase.REFUSED, reason: 'NotOnnx', message: 'from the hub' }),
  'source unreachable': observeModel({
    phase: ModelPhase.UNREACHABLE,
    reason: 'Dns',
    message: 'from the hub',
  }),
  'hub unreachable': observeModel(undefined),
  loading: observeModel({ ...ready, agents: agents(2, 1) }),
  'agent failing': observeModel({
    ...ready,
    agents: [
      ...agents(2),
      { node: 'b', version: 1, connected: true, failedVersion: 2, failureReason: 'ModelUnusable' },
    ],
  }),
  'gate undecided': rollingOut('Measuring', 'from the hub', gate('Undecided', 5)),
  'gate unmeasured': rollingOut('ProgressDeadlineExceeded', 'from the hub', gate('Undecided', 0)),
  'gate failed': rolledBack('version 2 failed errorRate on a: measured 40 %', 'GateFailed', 'errorRate'),
  'nodes failed': rolledBack(
    'version 2 failed on 1 node (a: ModelUnusable); maxFailedNodes is 0',
    'NodesFailed',
  ),
  aborted: rolledBack('version 2 was aborted by spec.rollout.abort', 'Aborted'),
  'rejected on request': rolledBack('version 2 was rejected by spec.rollout.reject', 'Rejected'),
  'rejected before a restore': rolledBack('version 2 was rejected before the hub was restored', 'Restored'),
  exporting: exported({ next: 2 }),
  'export denied': exported({ next: 2, reason: 'PublishDenied', message: 'from the hub' }),
  exported: exported({ version: 2, address: 's3://models/digits/v2' }),
  'history limited': observeModel(
    { ...ready, retention: { stored: 4, pruned: 1, volumeWarning: 'from the hub' } },
    { revisionHistoryLimit: 2 },
  ),
  drifted: observeModel({ ...ready, drift: { version: 2, judged: 2, drifted: 2 } }, { retraining }),
  'drift unknown': observeModel(ready, { retraining }),
}

const datasets = ['speed', 'jams'].map((name) => ({ name, sensor: 'segments', report: { model: name } }))
const collecting = (state: DeepPartial<CollectionState>, changes: Record<string, unknown> = {}) => {
  const collection = aCollection(CollectionState.fromPartial({ collectors: 1, devices: 3, ...state }))
  const served = { ...collection.models.get('traffic')!, serving: { nodeSelector: {} } }
  const models = new Map(collection.models).set('speed', served).set('jams', served)
  return {
    now: NOW,
    profile: aSensorProfile(changes),
    nodes: [aNode('a')],
    collection: { ...collection, models },
  }
}
const problem = (reason: string, source: string) => ({
  troubled: 1,
  problems: [{ node: 'a', source, reason, message: 'from the collector' }],
})
const reporting = (twins: object) =>
  collecting({ twins: { planDigest: 'sha256:1', ...twins } }, { datasets, actuators: [] })

export const PROFILES: Record<string, ProfileObservation> = {
  matched: { now: NOW, profile: aProfile(), nodes: [aNode('a')] },
  'no nodes': { now: NOW, profile: aProfile(), nodes: [] },
  collecting: collecting({}),
  starting: collecting({ collectors: 0 }),
  'no readings': collecting({ devices: 0 }),
  'broker unreachable': collecting(problem('SourceUnreachable', 'segments')),
  reporting: reporting({}),
  'agent unreachable': reporting(problem('AgentUnreachable', 'jams')),
  'no predictions': reporting({ unpredicted: ['jams'] }),
  'silent nodes': reporting({ silent: ['a'], silentNodes: 1, stale: 1 }),
}
