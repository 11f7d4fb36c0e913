// Writes the inputs of the measured commands. They use only fields that the previous release has.
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'

import { API_VERSION } from '#crds/common/names.ts'
import { readFileAt } from '#e2e/compatibility/release.ts'

import { readDigits, toCsv } from '../digits.ts'
import { denseModel } from '../models.ts'

/** Each node trains on 36 of its 40 digits, which takes four steps. pytorch_loop.py reads these settings too. */
export const SIMULATION = {
  nodes: 100,
  rounds: 11,
  layers: [784, 32, 10],
  batchSize: 10,
  learningRate: 0.1,
  holdoutFraction: 0.1,
}

/** Two nodes with 80 rows each. A node trains on 64 of them, in two rounds of four steps. */
export async function writeRun(folder: string): Promise<void> {
  const toRows = (first: number): string => {
    const rows = Array.from({ length: 80 }, (_, row) => [Math.sin(first + row), Math.cos(3 * (first + row))])
    return ['a,b,label', ...rows.map(([a = 0, b = 0]) => `${a},${b},${Number(a > b)}`), ''].join('\n')
  }
  await writeFiles(folder, {
    ...buildManifests({ nodes: 2, rounds: 2, batchSize: 16, learningRate: 0.1, holdoutFraction: 0.2 }),
    'model.onnx': denseModel([2, 8, 2], 1),
    'data/node-1/samples.csv': toRows(0),
    'data/node-2/samples.csv': toRows(80),
  })
}

export async function writeSimulation(folder: string, rounds: number): Promise<void> {
  const digits = readDigits('IID', 1, 1)
  await writeFiles(folder, {
    ...buildManifests({ ...SIMULATION, rounds }),
    'fleet.yaml': JSON.stringify({ devices: SIMULATION.nodes, data: { file: 'samples.csv' } }),
    'model.onnx': denseModel(SIMULATION.layers, 1),
    'samples.csv': toCsv(digits, digits.clients.flat()),
    'test.csv': toCsv(digits, digits.test),
  })
}

const KINDS = ['device-profile', 'edge-model', 'federated-round']
const EXAMPLES = [
  ...['counts', 'digits', 'traffic'].flatMap((name) => KINDS.map((kind) => `${name}/manifests/${kind}`)),
  'coap/manifests/device-profile',
  'zones/manifests/federated-round',
  'traffic/sensors/device-profile',
  'machines/manifests/edge-model',
]

/** Writes 14 manifests: those of the examples of `release`, and the simulated FederatedRound. Returns their paths. */
export async function writeManifests(folder: string, release: string): Promise<string[]> {
  const files: Files = { 'simulated.yaml': buildManifests(SIMULATION)['federated-round.yaml'] }
  for (const name of EXAMPLES)
    files[`${name.replaceAll('/', '-')}.yaml`] = await readFileAt(release, `examples/${name}.yaml`)
  await writeFiles(folder, files)
  return Object.keys(files).map((name) => join(folder, name))
}

function buildManifests(settings: Omit<typeof SIMULATION, 'layers'>) {
  const { nodes, rounds, batchSize, learningRate, holdoutFraction } = settings
  const nodeSelector = { matchLabels: { site: 'bench' } }
  const build = (kind: string, spec: object): string =>
    JSON.stringify({ apiVersion: API_VERSION, kind, metadata: { name: 'bench' }, spec })
  return {
    'device-profile.yaml': build('DeviceProfile', {
      nodeSelector,
      datasets: [{ name: 'samples', hostPath: '/srv/bench/samples.csv', labelColumns: ['label'] }],
    }),
    'edge-model.yaml': build('EdgeModel', {
      source: { storageUri: 'configmap://bench/model.onnx' },
      serving: { nodeSelector },
    }),
    'federated-round.yaml': build('FederatedRound', {
      modelRef: { name: 'bench' },
      dataset: 'samples',
      rounds,
      participants: { profiles: ['bench'] },
      completion: { minUpdates: nodes, deadlineSeconds: 300 },
      training: {
        loss: { type: 'SoftmaxCrossEntropy' },
        optimizer: { type: 'SGD', learningRate },
        epochs: 1,
        batchSize,
        seed: 1,
      },
      evaluation: { holdoutFraction, split: 'Random' },
    }),
  }
}

type Files = Record<string, string | Uint8Array>

async function writeFiles(folder: string, files: Files): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true })
    await writeFile(join(folder, name), content)
  }
}
