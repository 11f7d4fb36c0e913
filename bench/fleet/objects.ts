// The objects that a user would apply: a model served on all nodes, device profiles and campaigns.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { API_VERSION } from '#crds/common/names.ts'
import { EDGE, SELECTED } from './simulated/nodes.ts'

export const CITY = 'city'
export const MODEL = 'digits'

/** Maps each profile name to the labels of its node selector. */
export const PROFILES = { selected: SELECTED, everyone: EDGE }

export function modelObjects(): object[] {
  const model = readFileSync(join(import.meta.dirname, '../../examples/digits/model.onnx'))
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: CITY } },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace: CITY } },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: MODEL, namespace: CITY },
      binaryData: { 'model.onnx': model.toString('base64') },
    },
    buildResource('EdgeModel', MODEL, {
      source: { storageUri: `configmap://${MODEL}/model.onnx` },
      serving: { nodeSelector: { matchLabels: EDGE } },
      rollout: {
        steps: [
          { nodes: '1%', minReadySeconds: 0 },
          { nodes: '100%', minReadySeconds: 0 },
        ],
        gates: [
          { metric: 'errorRate', atMost: 0.01 },
          { metric: 'latencyP95Seconds', atMost: 0.05 },
        ],
      },
    }),
  ]
}

export function profileObject(name: keyof typeof PROFILES): object {
  return buildResource('DeviceProfile', name, {
    nodeSelector: { matchLabels: PROFILES[name] },
    datasets: [{ name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }],
  })
}

export interface CampaignOptions {
  readonly name: string
  readonly profile: keyof typeof PROFILES
  /** Participants per round. */
  readonly asked: number
  readonly rounds: number
}

export function campaignObject({ name, profile, asked, rounds }: CampaignOptions): object {
  return buildResource('FederatedRound', name, {
    modelRef: { name: MODEL },
    dataset: 'digits',
    rounds,
    publish: 'Never',
    participants: { profiles: [profile], perRound: asked },
    completion: { minUpdates: Math.ceil(asked * 0.9), deadlineSeconds: 240 },
    training: { loss: { type: 'SoftmaxCrossEntropy' } },
  })
}

function buildResource(kind: string, name: string, spec: object): object {
  return { apiVersion: API_VERSION, kind, metadata: { name, namespace: CITY }, spec }
}
