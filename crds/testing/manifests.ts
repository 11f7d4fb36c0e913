// Minimal valid manifests for tests to modify.
import { API_VERSION } from '../common/names.ts'

export interface Manifest {
  apiVersion: string
  kind: string
  metadata: { name: string; namespace: string }
  spec: Record<string, unknown>
}

const manifest = (kind: string, name: string, spec: Record<string, unknown>): Manifest => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name, namespace: 'default' },
  spec,
})

export const minimalRound = (spec: Record<string, unknown> = {}, name = 'digits'): Manifest =>
  manifest('FederatedRound', name, {
    modelRef: { name: 'digits' },
    dataset: 'digits',
    rounds: 3,
    participants: { profiles: ['gateway'] },
    training: { loss: { type: 'SoftmaxCrossEntropy' } },
    ...spec,
  })

/** A campaign with every field that the planner reads. */
export const plannedRound = (name = 'planned'): Manifest => {
  const windows = [{ schedule: '0 22 * * *', durationSeconds: 28800, timeZone: 'Asia/Seoul' }]
  const fields = { overProvision: 1.3, selection: { type: 'Utility' }, minCharge: '40%', windows }
  return minimalRound({ participants: { profiles: ['gateway'], perRound: 10, ...fields } }, name)
}

export const evaluationRound = (spec: Record<string, unknown> = {}, name = 'evaluation'): Manifest =>
  minimalRound({ task: { type: 'Evaluation' }, rounds: undefined, training: undefined, ...spec }, name)

export const statisticsRound = (spec: Record<string, unknown> = {}, name = 'statistics'): Manifest => {
  const task = { type: 'Statistics', statistics: { columns: [{ name: 'age', binEdges: [0, 50, 100] }] } }
  return evaluationRound({ task, modelRef: undefined, ...spec }, name)
}

/** A campaign with a container trainer and no spec.training. */
export const containerRound = (
  spec: Record<string, unknown> = {},
  container: Record<string, unknown> = {},
  name = 'own-trainer',
): Manifest => {
  const trainer = { type: 'Container', container: { image: 'registry.example/trainer:1', ...container } }
  return minimalRound({ training: undefined, trainer, ...spec }, name)
}

export const minimalModel = (spec: Record<string, unknown> = {}, name = 'digits'): Manifest =>
  manifest('EdgeModel', name, { source: { storageUri: 'configmap://digits-model/model.onnx' }, ...spec })

/** An EdgeModel with a full `spec.rollout` and with `spec.publishTo`. */
export const modelWithRollout = (name = 'staged'): Manifest =>
  minimalModel(
    {
      publishTo: ['oci://registry.example:5000/models/our_own', 's3://models/prod'].map((storageUri) => ({
        storageUri,
      })),
      rollout: {
        version: 4,
        steps: [
          { nodes: 1, nodeSelector: { matchLabels: { canary: 'yes' } }, shadowPercent: 10 },
          { nodes: '10%', minReadySeconds: 0 },
        ],
        gates: [
          { metric: 'errorRate', atMost: 0.01 },
          { metric: 'latencyP95Seconds', atMost: 0.05 },
          { metric: 'agreement', atLeast: 0.95 },
          { metric: 'accuracy', worseByAtMost: 0.02 },
        ],
        maxFailedNodes: '5%',
        concurrency: 20,
        windows: ['0 2 * * *', '*/10 8-18/2,22 1 JAN-MAR MON-FRI'].map((schedule) => ({
          schedule,
          durationSeconds: 10800,
          timeZone: 'Europe/Vienna',
        })),
        requireConfirmation: true,
      },
    },
    name,
  )

export const modelWithRetraining = (name = 'retrained'): Manifest =>
  minimalModel(
    {
      retraining: {
        federatedRoundRef: { name: 'digits' },
        schedule: '30 3 * * SUN',
        timeZone: 'Europe/Vienna',
        drift: { nodesPercent: 20 },
      },
    },
    name,
  )

export const minimalProfile = (spec: Record<string, unknown> = {}, name = 'gateway'): Manifest =>
  manifest('DeviceProfile', name, { nodeSelector: { matchLabels: { site: 'north' } }, ...spec })

const broker = { address: 'mqtts://10.0.0.5:8883', secretRef: { name: 'broker' } }

/** A DeviceProfile with one sensor and one actuator. */
export const profileWithSensor = (spec: Record<string, unknown> = {}, name = 'listening'): Manifest =>
  minimalProfile(
    {
      sensors: [
        {
          name: 'segments',
          mqtt: { ...broker, topic: 'traffic/{device}/minute' },
          stepSeconds: 60,
          properties: [{ name: 'speed', maximum: 1 }, { name: 'service' }],
        },
      ],
      datasets: [{ name: 'traffic', sensor: 'segments' }],
      actuators: [
        {
          name: 'signals',
          mqtt: { ...broker, topic: 'signals/{device}/plan' },
          model: 'traffic',
          dataset: 'traffic',
          switchOn: { atLeast: 2, payload: 'relief' },
          switchOff: { below: 2, payload: 'normal' },
          holdSeconds: 60,
          failSafe: { afterSeconds: 180, payload: 'normal' },
        },
      ],
      ...spec,
    },
    name,
  )

/** A manifest with one mistake, and the error fragments expected from the API server and the offline validator. */
export interface InvalidManifest {
  name: string
  manifest: Manifest
  says: string[]
}
