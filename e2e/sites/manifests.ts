// A small table, its model and campaigns on it, for sites and nodes alike.
import { filled, modelBytes, node, x } from '#training/testdata/models.ts'
import type { Manifest } from '#e2e/product/example.ts'
import { API_VERSION } from '#crds/common/names.ts'

export const WARD_MODEL = modelBytes({
  inputs: [x('batch', 2)],
  nodes: [node('Gemm', ['x', 'w', 'b'], 'y')],
  initializers: { w: filled(0, 2, 2), b: filled(0, 2) },
})
export const WARD_PATH = '/srv/tributary/ward/visits.csv'

export function createVisits(seed: number): string {
  const rows = Array.from({ length: 200 + 20 * seed }, (_, row) => {
    const age = Math.sin(row * 1.7 + seed)
    const dose = Math.cos(row * 0.9 * (seed + 1))
    return `${age.toFixed(3)},${dose.toFixed(3)},${age + dose > 0.3 ? 'ill' : 'well'}`
  })
  return ['age,dose,outcome', ...rows, ''].join('\n')
}

export const toResource = (kind: string, name: string, spec: Manifest['spec']): Manifest => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name },
  spec,
})

export const toModelFile = (name: string, bytes: Uint8Array): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  binaryData: { 'model.onnx': Buffer.from(bytes).toString('base64') },
})

export function wardProfile(nodeSelector: object = {}): Manifest {
  return toResource('DeviceProfile', 'wards', {
    nodeSelector,
    includeSites: true,
    datasets: [{ name: 'visits', hostPath: WARD_PATH, allowTrainers: true }],
  })
}

export function wardModel(name: string, scale: 'Standard' | 'None', spec: object = {}): Manifest {
  return toResource('EdgeModel', name, {
    source: { storageUri: 'configmap://ward/model.onnx' },
    inputs: [{ columns: ['age', 'dose'].map((column) => ({ name: column, scale: { type: scale } })) }],
    outputs: [{ column: 'outcome', classes: ['well', 'ill'] }],
    ...spec,
  })
}

export const WARD_TRAINING = {
  loss: { type: 'SoftmaxCrossEntropy' },
  optimizer: { type: 'SGD', learningRate: 0.2 },
  batchSize: 16,
  seed: 1,
}
export const WARD_ROWS = {
  evaluation: { split: 'Random' },
  privacy: {
    guarantee: { type: 'Rows', epsilon: 3, delta: 1e-5, maxRounds: 2, rows: { samplingRate: 0.16 } },
  },
}

export function wardCampaign(name: string, model: string, minUpdates: number, spec: object = {}): Manifest {
  return toResource('FederatedRound', name, {
    modelRef: { name: model },
    dataset: 'visits',
    rounds: 2,
    participants: { profiles: ['wards'] },
    completion: { minUpdates, deadlineSeconds: 600 },
    training: WARD_TRAINING,
    ...spec,
  })
}
