// The campaigns that fine-tune the int8 reference models of MLPerf Tiny.
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { API_VERSION } from '#crds/common/names.ts'

const SGD = { type: 'SGD', learningRate: 0.005, sgd: { momentum: 0.9 } }
const ADAM = { type: 'Adam', learningRate: 0.003 }
const RESNET = { data: 'resnet', file: 'trained_models_pretrainedResnet_quant' }
const KEYWORDS = { data: 'keywords', file: 'trained_models_kws_ref_model' }
const PERSONS = { data: 'persons', file: 'trained_models_vww_96_int8' }
const ANOMALIES = { data: 'anomalies', file: 'model_model_ToyCar_quant_fullint_micro_intio' }

/** `data` names a task of prepare.py. */
export const TASKS = [
  { ...RESNET, title: 'ResNet, 10 rounds of SGD', rounds: 10, optimizer: SGD },
  { ...RESNET, title: 'ResNet, 30 rounds of Adam', rounds: 30, optimizer: ADAM },
  { ...KEYWORDS, title: 'keyword spotter, 30 rounds of SGD', rounds: 30, optimizer: SGD },
  { ...KEYWORDS, title: 'keyword spotter, 90 rounds of Adam', rounds: 90, optimizer: ADAM },
  { ...PERSONS, title: 'person detector, one round', rounds: 1, optimizer: SGD },
  {
    ...ANOMALIES,
    title: 'anomaly detector, one round',
    rounds: 1,
    optimizer: { ...SGD, learningRate: 0.0002 },
  },
]
export type Task = (typeof TASKS)[number]

export async function writeCampaign(folder: string, task: Task, models: string): Promise<void> {
  const name = 'tiny'
  const nodeSelector = { matchLabels: { 'node-role.kubernetes.io/edge': '' } }
  const reconstruct = task.data === 'anomalies'
  const columns = reconstruct ? {} : { labelColumns: ['label'] }
  const specs = {
    DeviceProfile: { nodeSelector, datasets: [{ name, hostPath: '/srv/samples.npz', ...columns }] },
    EdgeModel: {
      source: { storageUri: 'configmap://tiny/model.tflite' },
      ...(reconstruct && { inputs: [{ columns: [{ name: 'x', size: 640 }] }], outputs: [{ reconstruct }] }),
    },
    FederatedRound: {
      modelRef: { name },
      dataset: name,
      rounds: task.rounds,
      participants: { profiles: [name] },
      training: {
        loss: { type: reconstruct ? 'MeanSquaredError' : 'SoftmaxCrossEntropy' },
        optimizer: task.optimizer,
        gradientClipping: { type: 'Norm', maximum: 2 },
        epochs: 2,
        batchSize: 16,
        seed: 1,
      },
    },
  }
  await mkdir(join(folder, 'manifests'), { recursive: true })
  await copyFile(join(models, `${task.file}.tflite`), join(folder, 'model.tflite'))
  for (const [kind, spec] of Object.entries(specs)) {
    const manifest = { apiVersion: API_VERSION, kind, metadata: { name }, spec }
    await writeFile(join(folder, 'manifests', `${kind}.yaml`), JSON.stringify(manifest))
  }
}
