// A small campaign folder with three nodes, and changes to its manifests, data and model that may keep it from starting.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { stringify } from 'yaml'
import { API_VERSION } from '#crds/common/names.ts'
import { MLP, type ModelParts, modelBytes, node, someNumbers, weight, x } from '#training/testdata/models.ts'

const NODES = ['a', 'b', 'c']

function createDraft() {
  const numbers = someNumbers(120).map((value) => value.toFixed(3))
  const rows = Array.from(
    { length: 40 },
    (_, row) => `${numbers.slice(3 * row, 3 * row + 3).join()},${row % 2}`,
  )
  const table = ['load,speed,heat,worn', ...rows, ''].join('\n')
  const dataset: Spec = { name: 'rows', hostPath: '/srv/rows.csv', labelColumns: ['worn'] }
  const columns: Spec[] = [{ name: 'load' }, { name: 'speed' }, { name: 'heat' }]
  const training: Spec = {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD', learningRate: 0.1 },
    batchSize: 8,
  }
  const participants: Spec = { profiles: ['plants'] }
  const profile: Spec = { nodeSelector: { matchLabels: { site: 'plant' } }, datasets: [dataset] }
  const model: Spec = { source: { storageUri: 'configmap://wear/model.onnx' }, inputs: [{ columns }] }
  const round: Spec = {
    modelRef: { name: 'wear' },
    dataset: 'rows',
    rounds: 1,
    participants,
    training,
    completion: { minUpdates: 2 },
  }
  const files: Record<string, string | Uint8Array | undefined> = {
    'model.onnx': modelBytes(MLP),
    ...Object.fromEntries(NODES.map((name) => [`data/${name}/rows.csv`, table])),
  }
  return { dataset, columns, training, participants, profile, model, round, files }
}

type Spec = Record<string, unknown>
type Draft = ReturnType<typeof createDraft>
type Mutation = (draft: Draft) => unknown

const set =
  (part: Exclude<keyof Draft, 'columns'>, fields: Spec): Mutation =>
  (draft) =>
    Object.assign(draft[part], fields)
const all =
  (...steps: Mutation[]): Mutation =>
  (draft) =>
    steps.map((step) => step(draft))
const withModel = (parts: Partial<ModelParts>): Mutation =>
  set('files', { 'model.onnx': modelBytes({ ...MLP, ...parts }) })
const withColumn =
  (fields: Spec): Mutation =>
  ({ columns }) =>
    Object.assign(columns[1] ?? {}, fields)
const edit =
  (names: readonly string[], from: RegExp, to: string): Mutation =>
  ({ files }) => {
    for (const path of names.map((name) => `data/${name}/rows.csv`))
      if (typeof files[path] === 'string') files[path] = files[path].replace(from, to)
  }
const withRows = (rows: Spec): Mutation =>
  set('round', {
    evaluation: { split: 'Random' },
    privacy: { guarantee: { type: 'Rows', epsilon: 8, delta: 1e-5, maxRounds: 1, rows } },
  })
const STANDARD = withColumn({ scale: { type: 'Standard' } })
const CLASSES = set('model', { outputs: [{ classes: ['0', '1'] }] })
const BALANCED = set('training', { classWeights: 'Balanced' })
const TWO_OUTPUTS = withModel({ outputs: ['y', 'r'] })

/** Each of these alone leaves a folder that starts. */
export const HARMLESS = {
  'a scaled column': STANDARD,
  'a test set': set('files', { 'test.csv': 'load,speed,heat,worn\n1,2,3,1\n' }),
  'class names': CLASSES,
  'too many classes': set('model', { outputs: [{ classes: ['0', '1', '2'] }] }),
  'class weights': all(CLASSES, BALANCED),
  'no declared inputs': set('model', { inputs: undefined }),
  'a quorum of all': set('round', { completion: { minUpdates: 3 } }),
  'one node without its file': set('files', { 'data/c/rows.csv': undefined, 'data/c/other.csv': '' }),
  'one node with another header': edit(['a'], /speed/, 'rpm'),
  'one node with a missing value': edit(['b'], /\n[^,]+/, '\n'),
  'a chosen output': all(TWO_OUTPUTS, set('training', { output: 'y' })),
  'a stratified split': set('round', { evaluation: { split: 'Stratified' } }),
  'a guarantee': withRows({ samplingRate: 0.5 }),
  'an evaluation': set('round', { task: { type: 'Evaluation' }, rounds: undefined, training: undefined }),
  'a data set that grows': all(
    set('dataset', { reread: 'EachRound' }),
    set('round', { evaluation: { split: 'Tail' } }),
  ),
  'a daily allowance': set('profile', { link: { bandwidth: '1M', bytesPerDay: '1G' } }),
}

/** Each of these alone keeps the campaign from starting. */
export const HARMFUL = {
  'a misspelled model': set('round', { modelRef: { name: 'waer' } }),
  'a misspelled data set': set('round', { dataset: 'row' }),
  'a misspelled profile': set('participants', { profiles: ['plant'] }),
  'a misspelled column': withColumn({ name: 'sped' }),
  'a misspelled label': set('dataset', { labelColumns: ['wron'] }),
  'a misspelled file': set('dataset', { hostPath: '/srv/row.csv' }),
  'a quorum above the nodes': set('round', { completion: { minUpdates: 4 } }),
  'a selector for one node': set('files', {
    'manifests/nodes.yaml': ['a', 'b']
      .map((name) => stringify({ apiVersion: 'v1', kind: 'Node', metadata: { name } }))
      .join('---\n'),
  }),
  suspension: set('round', { suspend: true }),
  'another loss': set('training', { loss: { type: 'MeanSquaredError' } }),
  'a loss for numbers with classes': all(CLASSES, set('training', { loss: { type: 'Huber' } })),
  'class weights without classes': BALANCED,
  'a frozen parameter that does not exist': set('training', { frozenParameters: ['w9'] }),
  'a survey of too few samples': all(STANDARD, set('round', { survey: { minSamples: 100 } })),
  'a survey under a guarantee': all(STANDARD, withRows({ samplingRate: 0.5 })),
  'a guarantee with minRows': withRows({ minRows: 32 }),
  'a split without groups': set('round', { evaluation: { split: 'Groups' } }),
  'a random split of growing data': all(
    set('dataset', { reread: 'EachRound' }),
    set('round', { evaluation: { split: 'Random' } }),
  ),
  'an unknown time zone': set('participants', {
    windows: [{ schedule: '* * * * *', durationSeconds: 7200, timeZone: 'Mars/Base' }],
  }),
  'a share of an unknown link': set('round', { transfer: { linkFraction: 0.5 } }),
  'a tiny daily allowance': set('profile', { link: { bandwidth: '1M', bytesPerDay: '1Ki' } }),
  'an evaluation of version 2': set('round', {
    task: { type: 'Evaluation', evaluation: { version: 2 } },
    rounds: undefined,
    training: undefined,
  }),
  'a wrong digest': set('model', {
    source: { storageUri: 'configmap://wear/model.onnx', digest: `sha256:${'0'.repeat(64)}` },
  }),
  'no model file': set('files', { 'model.onnx': undefined }),
  'a truncated model': set('files', { 'model.onnx': modelBytes(MLP).subarray(0, 99) }),
  'two outputs': TWO_OUTPUTS,
  'a wider input': withModel({
    inputs: [x('batch', 4)],
    initializers: { ...MLP.initializers, w1: weight(4, 4) },
  }),
  'a model without weights': withModel({ nodes: [node('Relu', ['x'], 'y')], initializers: {} }),
  'text among the numbers': edit(NODES, /\n[^,\n]+/g, '\nhigh'),
  'a label that is no class': edit(['a', 'b'], /,1\n/, ',7\n'),
  'headers without rows': edit(['b', 'c'], /\n.*/s, '\n'),
  'a single row': edit(NODES, /(?<=\n.+\n)[^]*/, ''),
  'no data': set('files', Object.fromEntries(NODES.map((name) => [`data/${name}/rows.csv`, undefined]))),
  'a test set without labels': set('files', { 'test.csv': 'load,speed,heat\n1,2,3\n' }),
}

export const MUTATIONS = { ...HARMLESS, ...HARMFUL }
export type MutationName = keyof typeof MUTATIONS

export function writeMutated(folder: string, names: readonly MutationName[]): void {
  const draft = createDraft()
  for (const name of names) MUTATIONS[name](draft)
  const toYaml = (kind: string, name: string, spec: Spec): string =>
    stringify({ apiVersion: API_VERSION, kind, metadata: { name }, spec }, { version: '1.1' })
  const files = {
    'manifests/profile.yaml': toYaml('DeviceProfile', 'plants', draft.profile),
    'manifests/model.yaml': toYaml('EdgeModel', 'wear', draft.model),
    'manifests/round.yaml': toYaml('FederatedRound', 'wear', draft.round),
    ...draft.files,
  }
  for (const [path, content] of Object.entries<Draft['files'][string]>(files)) {
    if (content === undefined) continue
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), content)
  }
}
