// Compares campaigns on models with several inputs with FedAvg in PyTorch. See testdata/make_named_inputs.py.
import { readFileSync } from 'node:fs'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { createFolder } from '#data-readers/folders/testing/folder.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'
import { readModel } from '#training/onnx/read.ts'
import { prepareSimulation } from './prepare.ts'
import { simulate } from './simulate.ts'
import { THREAD_ENTRY } from './testing/entry.ts'

type Recorded = Record<
  'tables' | 'photos' | 'frozen',
  { model: string; parameters: Record<string, number[]> }
> & {
  nodes: Record<string, Record<string, string>>
}
const recorded = JSON.parse(
  readFileSync(new URL('testdata/named-inputs.json', import.meta.url), 'utf8'),
) as Recorded

const scale = { type: 'Standard' }
const numbers = {
  name: 'numbers',
  columns: [
    { name: 'income', scale, missing: { type: 'Mean' } },
    { name: 'region', categories: ['north', 'south'] },
    { name: 'age', scale },
  ],
}
const plan = { name: 'plan', columns: [{ name: 'plan', categories: ['basic', 'plus', 'pro'] }] }
const age = {
  name: 'age',
  columns: [{ name: 'age', scale: { type: 'Fixed', fixed: { center: 40, width: 10 } } }],
}
const photo = { name: 'photo', image: { mean: [0.5], std: [0.25] } }
const TABLE = { hostPath: '/srv/data/samples.csv' }
const FOLDER = { hostPath: '/srv/data', files: '*.png', labels: { type: 'Table', file: 'samples.csv' } }

// The entries are not in the order of the models' inputs.
it.each([
  { key: 'tables', name: 'three table inputs', inputs: [plan, age, numbers], dataset: TABLE },
  { key: 'photos', name: 'an image between columns', inputs: [photo, plan, numbers], dataset: FOLDER },
  { key: 'frozen', name: 'columns and a frozen backbone', inputs: [plan, numbers, photo], dataset: FOLDER },
] as const)('trains a model with $name as PyTorch does', async ({ key, inputs, dataset }) => {
  const training = {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD', learningRate: 0.3 },
    batchSize: 32,
    epochs: 3,
    ...(key === 'frozen' && { frozenParameters: ['conv.*'] }),
  }
  const files = Object.entries(recorded.nodes).flatMap(([node, contents]) =>
    Object.entries(contents).map(
      ([name, text]) =>
        [`data/${node}/${name}`, Buffer.from(text, name.endsWith('.png') ? 'base64' : 'utf8')] as const,
    ),
  )
  const folder = createFolder({
    'profile.json': JSON.stringify(
      minimalProfile({ datasets: [{ name: 'digits', labelColumns: ['label'], ...dataset }] }),
    ),
    'model.json': JSON.stringify(minimalModel({ inputs })),
    'round.json': JSON.stringify(
      minimalRound({
        rounds: 2,
        training: { gradientClipping: { type: 'Norm', maximum: 1e9 }, ...training },
        evaluation: { holdoutFraction: 0.25, split: 'Tail' },
        survey: { minSamples: 10 },
      }),
    ),
    'model.onnx': Buffer.from(recorded[key].model, 'base64'),
    ...Object.fromEntries(files),
  })
  const [result] = await simulate(await prepareSimulation(folder), {
    pool: { entry: THREAD_ENTRY, threads: 1 },
    startCompiler: (own) => startTestCompiler({ folder: own }),
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    buildsModel: true,
    signal: new AbortController().signal,
  })
  expect(result?.failures).toEqual([])
  const { initializers } = readModel(result?.final?.model ?? new Uint8Array())
  const errors = Object.entries(recorded[key].parameters).flatMap(([name, values]) =>
    values.map((value, index) => Math.abs(value - Number(initializers.get(name)?.data[index]))),
  )
  expect(Math.max(...errors)).toBeLessThan(1e-5)
})
