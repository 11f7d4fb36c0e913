// Writes a campaign folder from a model, specs and generated rows. Devices a and b each get their own rows.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { modelBytes, type ModelParts, node, weight, x } from '#training/testdata/models.ts'

type Row = Readonly<Record<string, number | string>>

export interface Job {
  readonly model: ModelParts
  /** Overrides for the EdgeModel spec. */
  readonly modelSpec?: Record<string, unknown>
  /** Overrides for the data set. */
  readonly dataset?: object
  /** FederatedRound spec overrides, by campaign name. */
  readonly rounds: Readonly<Record<string, Record<string, unknown>>>
  /** Generates the row with this index. Each file uses other indices. */
  readonly row: (index: number) => Row
  /** Further or replaced files, by path in the folder. */
  readonly files?: Readonly<Record<string, string>>
}

const ROWS = 120

/** Deterministic and uniform in [-1, 1). */
export const noise = (index: number, stream = 0): number =>
  2 * (Math.abs(Math.sin(12.9898 * index + 78.233 * stream + 1) * 43758.5453) % 1) - 1

export const linearModel = (inputs: number, outputs: number): ModelParts => ({
  nodes: [node('Gemm', ['x', 'layer.weight', 'layer.bias'], 'y')],
  initializers: { 'layer.weight': weight(inputs, outputs), 'layer.bias': weight(outputs) },
  inputs: [x('batch', inputs)],
})

export const generateRows = (row: Job['row'], first: number, length = ROWS): Row[] =>
  Array.from({ length }, (_, index) => row(first + index))

export const toCsv = (rows: readonly Row[]): string =>
  [Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row))]
    .map((cells) => `${cells.join()}\n`)
    .join('')

export const toJsonLines = (rows: readonly Row[]): string =>
  rows.map((row) => `${JSON.stringify(row)}\n`).join('')

export function writeJob(folder: string, { model, modelSpec, dataset, rounds, row, files }: Job): void {
  const datasets = [{ name: 'digits', hostPath: '/srv/samples.csv', labelColumns: ['label'], ...dataset }]
  const manifests = [
    minimalProfile({ datasets }),
    minimalModel(modelSpec),
    ...Object.entries(rounds).map(([name, spec]) => minimalRound(spec, name)),
  ]
  const all = {
    ...Object.fromEntries(manifests.map((manifest, index) => [`${index}.json`, JSON.stringify(manifest)])),
    'model.onnx': modelBytes(model),
    'data/a/samples.csv': toCsv(generateRows(row, 0)),
    'data/b/samples.csv': toCsv(generateRows(row, 1000)),
    ...files,
  }
  for (const [path, content] of Object.entries(all)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), content)
  }
}

const named = (...names: string[]) => [{ columns: names.map((name) => ({ name })) }]

export const train = (
  loss: string | object,
  learningRate: number,
  others: object = {},
): { training: object } => ({
  training: {
    loss: typeof loss === 'string' ? { type: loss } : loss,
    optimizer: { type: 'SGD', learningRate },
    batchSize: 8,
    ...others,
  },
})

export const REGRESSION = {
  model: linearModel(2, 1),
  row: (index) => ({ p: noise(index), q: noise(index, 1), label: 2 * noise(index) - noise(index, 1) }),
} satisfies Partial<Job>

/** Every twentieth sample is a fraud, which the features do not reveal. */
export const RARE_CLASS = {
  model: linearModel(2, 2),
  modelSpec: { outputs: [{ classes: ['ok', 'fraud'] }] },
  row: (index) => ({ p: noise(index), q: noise(index, 1), label: index % 20 === 0 ? 'fraud' : 'ok' }),
} satisfies Partial<Job>

const normalRow = (index: number): Row => ({ p: noise(index), q: noise(index) + 0.05 * noise(index, 1) })
const markedRow = (index: number): Row =>
  index % 4 === 0 ? { p: 1, q: -1, label: 'anomaly' } : { ...normalRow(index), label: 'normal' }

/** Normal samples have p ≈ q. The devices have no labels, and the test set marks its anomalies. */
export const ANOMALIES = {
  model: {
    nodes: [node('MatMul', ['x', 'encoder.weight'], 'code'), node('MatMul', ['code', 'decoder.weight'], 'y')],
    initializers: { 'encoder.weight': weight(2, 1), 'decoder.weight': weight(1, 2) },
    inputs: [x('batch', 2)],
  },
  modelSpec: { inputs: named('p', 'q'), outputs: [{ reconstruct: true }] },
  dataset: { labelColumns: undefined },
  rounds: { detect: train('MeanSquaredError', 0.3, { epochs: 3 }) },
  row: normalRow,
  files: { 'test.jsonl': toJsonLines(generateRows(markedRow, 2000)) },
} satisfies Job

const NO_TRAINING = { rounds: undefined, training: undefined }
export const EVALUATION = { ...NO_TRAINING, task: { type: 'Evaluation' } }
export const STATISTICS = {
  ...NO_TRAINING,
  modelRef: undefined,
  task: { type: 'Statistics', statistics: { columns: [{ name: 'p', binEdges: [-1, 0, 1] }] } },
}
