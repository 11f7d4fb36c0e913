// Writes the campaign folder of one measurement: 4,000 digits, split evenly, and one campaign with a guarantee.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { API_VERSION } from '#crds/common/names.ts'

import { readDigits, selectRows, type Digits } from '../digits.ts'
import { denseModel } from '../models.ts'

const SIDE = 28
const HOLDOUT = 0.1
const CNN = join(import.meta.dirname, '../../examples/digits/model.onnx')

export interface Scenario {
  readonly type: 'Nodes' | 'Rows'
  readonly epsilon: number
  readonly nodes: number
  readonly model: 'softmax' | 'cnn'
  readonly seed: number
}

export async function writeScenario(folder: string, scenario: Scenario): Promise<void> {
  const { nodes, model, seed } = scenario
  const digits = readDigits('IID', 1, seed)
  const rows = digits.clients.flat()
  const side = model === 'cnn' ? SIDE : SIDE / 2
  const files = {
    'fleet.yaml': JSON.stringify({ devices: nodes, data: { file: 'samples.csv' }, seed }),
    'manifests.yaml': buildManifests(scenario, rows.length / nodes)
      .map((manifest) => JSON.stringify(manifest))
      .join('\n---\n'),
    'model.onnx': model === 'cnn' ? await readFile(CNN) : denseModel([side ** 2, 10], seed),
    'samples.csv': toCsv(digits, rows, side),
    'test.csv': toCsv(digits, digits.test, side),
  }
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content)
}

function buildManifests(scenario: Scenario, rowsPerNode: number): object[] {
  const specs = {
    DeviceProfile: {
      nodeSelector: {},
      datasets: [{ name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }],
    },
    EdgeModel: { source: { storageUri: 'configmap://digits/model.onnx' } },
    FederatedRound: {
      modelRef: { name: 'digits' },
      dataset: 'digits',
      rounds: countRounds(scenario),
      participants: { profiles: ['digits'] },
      completion: { minUpdates: scenario.nodes, deadlineSeconds: 300 },
      training: { loss: { type: 'SoftmaxCrossEntropy' }, ...getTraining(scenario), seed: scenario.seed },
      evaluation: { holdoutFraction: HOLDOUT, split: 'Random' },
      ...getProtection(scenario, rowsPerNode),
    },
  }
  return Object.entries(specs).map(([kind, spec]) => ({
    apiVersion: API_VERSION,
    kind,
    metadata: { name: 'digits' },
    spec,
  }))
}

/** DP-SGD on the CNN is slow. */
const countRounds = ({ model, type }: Scenario): number => (model === 'cnn' && type === 'Rows' ? 10 : 20)

/** The CNN has the optimizer and batch size of its example. No value was chosen by its result. */
function getTraining({ model, type }: Scenario): { optimizer: object; epochs: number; batchSize: number } {
  const epochs = type === 'Nodes' ? 2 : 1
  if (model === 'cnn')
    return { optimizer: { type: 'SGD', learningRate: 0.05, sgd: { momentum: 0.9 } }, epochs, batchSize: 32 }
  return { optimizer: { type: 'SGD', learningRate: 0.5 }, epochs, batchSize: type === 'Nodes' ? 10 : 32 }
}

/** Clipping norms keep their defaults. */
function getProtection(scenario: Scenario, rowsPerNode: number): object {
  const { type, epsilon } = scenario
  const claim = { type, epsilon, maxRounds: countRounds(scenario) }
  if (type === 'Nodes')
    return {
      aggregation: { clipping: { type: 'Adaptive' } },
      privacy: { guarantee: { ...claim, delta: 1e-6 } },
    }
  // A step then samples one batch on average.
  const samplingRate = getTraining(scenario).batchSize / (rowsPerNode * (1 - HOLDOUT))
  return { privacy: { guarantee: { ...claim, delta: 1e-5, rows: { samplingRate } } } }
}

/** Averages square blocks of pixels, down to `side` × `side`. */
function toCsv(digits: Digits, rows: readonly number[], side: number): string {
  const { x, y } = selectRows(digits, rows)
  const block = SIDE / side
  const header = [...Array.from({ length: side ** 2 }, (_, pixel) => `p${pixel}`), 'label']
  const lines = rows.map((_, row) => {
    const pixels = new Array<number>(side ** 2).fill(0)
    for (const [index, grey] of x.subarray(row * SIDE ** 2, (row + 1) * SIDE ** 2).entries()) {
      const target = Math.floor(index / SIDE / block) * side + Math.floor((index % SIDE) / block)
      pixels[target] = (pixels[target] ?? 0) + grey / block ** 2
    }
    return [...pixels.map((grey) => Number(grey.toFixed(3))), y[row]].join(',')
  })
  return [header.join(','), ...lines, ''].join('\n')
}
