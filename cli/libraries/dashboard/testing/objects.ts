// The models and profiles of the sample fleet.
import type { DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { minimalModel, minimalProfile, profileWithSensor } from '#crds/testing/manifests.ts'
import { ago, condition, nodeName } from './common.ts'

export const toDigest = (version: number): string =>
  `sha256:${(version * 0x9e3779b1).toString(16).repeat(8).slice(0, 64)}`

const versions = [4, 3, 2, 1].map((version) => ({
  version,
  digest: toDigest(version),
  createdAt: ago(86_400 * 30 * (4 - version) + 3600),
  ...(version === 1
    ? { origin: { type: 'Source', uri: 'oci://registry.example/traffic:1', digest: toDigest(1) } }
    : {
        parentDigest: toDigest(version - 1),
        federatedRound: 'uid',
        round: 40,
        participants: 9950,
        metrics: { accuracy: 0.81 + version / 50, loss: 0.5 - version / 20 },
      }),
}))

const ROLLOUT = {
  steps: [
    { nodes: 20, minReadySeconds: 600, shadowPercent: 10 },
    { nodes: '10%', minReadySeconds: 3600 },
    { nodes: '100%' },
  ],
  gates: [
    { metric: 'errorRate', atMost: 0.01 },
    { metric: 'latencyP95Seconds', atMost: 0.05 },
    { metric: 'accuracy', worseByAtMost: 0.02 },
  ],
}

const ROLLING_OUT: EdgeModelStatus = {
  observedGeneration: 1,
  phase: 'RollingOut',
  latestVersion: 'v4',
  updated: '1000/10000',
  metric: '0.890',
  versions,
  parameterCount: 11_524,
  agents: [{ node: nodeName(40), version: 3, reason: 'NodeUnreachable', message: 'the node is unreachable' }],
  rollout: {
    stableVersion: 3,
    previousVersion: 2,
    candidateVersion: 4,
    heldNodes: 0,
    step: '2/3',
    stepStartedAt: ago(1500),
    stepNodeCount: 1000,
    gates: [
      { metric: 'errorRate', verdict: 'Passed', low: 0.0011, high: 0.0016, value: 0.0013, count: 482_000 },
      {
        metric: 'latencyP95Seconds',
        verdict: 'Passed',
        low: 0.008,
        high: 0.0094,
        value: 0.991,
        count: 482_000,
      },
      { metric: 'accuracy', verdict: 'Undecided', low: 0.08, high: 0.16, value: 0.887, count: 640 },
    ],
  },
  retraining: { driftedNodes: 10, nextTime: ago(-200_000) },
  conditions: [
    condition('Ready', false, 'Measuring', 'version 4, step 2 of 3: waiting for the gate on accuracy'),
  ],
}

export const MODELS = [
  {
    manifest: minimalModel(
      {
        serving: { nodeSelector: {} },
        rollout: ROLLOUT,
        retraining: {
          federatedRoundRef: { name: 'traffic-may' },
          schedule: '@weekly',
          drift: { nodesPercent: 20 },
        },
      },
      'traffic',
    ),
    status: ROLLING_OUT,
  },
  {
    manifest: minimalModel({}, 'comfort'),
    status: { observedGeneration: 1, phase: 'Ready', latestVersion: 'v1', versions: versions.slice(-1) },
  },
]

const COLLECTING: DeviceProfileStatus = {
  observedGeneration: 1,
  matchedNodes: 10_000,
  readyNodes: 9997,
  expectedCollectors: 9997,
  collectors: 9997,
  failingCollectors: 0,
  devices: 61_240,
  failSafeDevices: 6,
  droppedReadings: 2304,
  twins: { total: 61_240, stale: 18, predicted: 61_000, silentNodes: 3 },
  skipped: { invalidJson: 2048, tooLate: 256 },
  guessed: { carriedForward: 8192 },
  sensors: [{ name: 'segments', collectors: 9997, failing: 0, devices: 61_240, droppedReadings: 2304 }],
  actuators: [{ name: 'signals', collectors: 9997, failing: 0, failSafeNodes: 1, failSafeDevices: 6 }],
  problemNodes: [
    { node: nodeName(17), source: 'signals', reason: 'FailSafe', message: '6 devices are in fail-safe' },
  ],
}

export const PROFILES = [
  { manifest: profileWithSensor({}, 'gateways'), status: COLLECTING },
  {
    manifest: minimalProfile({}, 'depots'),
    status: { observedGeneration: 1, matchedNodes: 12, readyNodes: 12 },
  },
]
