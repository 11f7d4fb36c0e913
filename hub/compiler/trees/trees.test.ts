// From a version, through a few rounds, to the published ensemble and back.
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import type { OutputFile } from '#federation/coordinator/compiler.ts'
import { BinnedRows } from '#federation/trees/binned-rows.ts'
import { readTreeDescriptor } from '#federation/trees/descriptor.ts'
import { evaluateForest } from '#federation/trees/evaluate.ts'
import { decodeForest, encodeForest } from '#federation/trees/forest.ts'
import { growForest } from '#federation/trees/grow.ts'
import { Histograms } from '#federation/trees/histograms.ts'
import { loadBoostingKernels } from '#kernels/native-kernels.ts'
import { compileEvaluation } from '#training/compiler/evaluation/compile.ts'
import { applyDataSettings, type PlannedData } from '#training/data/data.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { readModel } from '#training/onnx/read.ts'
import { Random } from '#training/random.ts'
import { LocalTrainer } from '#training/runtime/local-trainer.ts'
import type { EvaluateRequest } from '#training/runtime/requests.ts'
import { toSource } from '#training/runtime/sample-source.ts'
import { modelBytes, node, weight, x } from '#training/testdata/models.ts'
import { createOutputWriter } from '../output.ts'
import { compileTrees } from './compile.ts'
import { publishTrees } from './publish.ts'

const dir = mkdtempDisposableSync(join(tmpdir(), 'tributary-trees-'))
afterAll(() => dir.remove())
const output = createOutputWriter(join(dir.path, 'file'))

const ROWS = 400
const LEARNT = { learnt: { scale: true, substitute: true }, optional: true }
const COLUMNS = [
  { name: 'load', ...LEARNT },
  { name: 'side', categories: ['north', 'south', 'west'], optional: true },
]

const NUMBERS = ['load', 'speed'].map((name) => ({ name, ...LEARNT }))

interface Case {
  readonly loss: string
  readonly outputs: number
  readonly ending?: string
  readonly data?: PlannedData
  readonly toLabels: (signal: number) => number[]
  readonly classWeights?: number[]
}

const toClass = (signal: number) => [Number(signal > 0)]
const SOFTMAX = 'SoftmaxCrossEntropy'
const NUMBER: Case = {
  loss: 'MeanSquaredError',
  outputs: 1,
  data: { labelScale: { learnt: true } },
  toLabels: (signal) => [5000 + 300 * signal],
}
const CASES: Record<string, Case> = {
  'two classes with weights': { loss: SOFTMAX, outputs: 2, toLabels: toClass, classWeights: [0.5, 3] },
  'three classes as probabilities': {
    loss: SOFTMAX,
    outputs: 3,
    ending: 'Softmax',
    toLabels: (signal) => [Number(signal > 0) + Number(signal > 1)],
  },
  'one probability': { loss: 'BinaryCrossEntropy', outputs: 1, ending: 'Sigmoid', toLabels: toClass },
  'a scaled number': NUMBER,
  'two numbers from a window, some of them ignored': {
    loss: 'MeanSquaredError',
    outputs: 2,
    data: { columns: NUMBERS, window: { rows: 2, order: 'RowsFirst' }, ignore: [-9] },
    toLabels: (signal) => [5000 + 99 * signal, signal > 1.5 ? NaN : 5000 + 50 * signal ** 2],
  },
}

const toData = ({ data }: Pick<Case, 'data'>): string => JSON.stringify({ columns: COLUMNS, ...data })

function buildNetwork({ outputs, ending = 'Identity', data }: Case): Uint8Array {
  const rows = data?.window?.rows
  const bytes = modelBytes({
    nodes: [
      node('Flatten', ['x'], 'flat'),
      node('MatMul', ['flat', 'w'], 'sums'),
      node(ending, ['sums'], 'y'),
    ],
    initializers: { w: weight(rows ? 2 * rows : 4, outputs) },
    inputs: [rows ? x('batch', rows, 2) : x('batch', 4)],
  })
  return applyDataSettings(bytes, toData({ ...(data && { data }) }))
}

function createSamples({ loss, data, toLabels }: Case) {
  const random = new Random(3)
  const draw = () => [
    random.below(9) ? 80 + random.below(4000) / 100 : NaN,
    random.below(9) ? random.below(3) : NaN,
  ]
  const rows = Array.from({ length: ROWS }, () => (data?.window ? [...draw(), ...draw()] : draw()))
  const labels = rows.flatMap(([load = 0, side]) => toLabels(((load || 115) - 100) / 10 + Number(side === 1)))
  const y = loss === SOFTMAX ? Int32Array.from(labels) : Float32Array.from(labels)
  const weights = Float32Array.from(rows, (_, row) => 1 + (row % 3))
  return toSource({ x: Float32Array.from(rows.flat()), y, count: ROWS, weights })
}

async function compile(base: Uint8Array, settings: Case, trees: object = {}) {
  const { loss, classWeights } = settings
  const { path: model } = await output(base)
  const spread = (mean: number, deviation: number) => ({ count: ROWS, missing: 0, mean, deviation })
  const compiled = await compileTrees(
    model,
    {
      configuration: JSON.stringify({
        loss: { type: loss },
        optimizer: { type: 'SGD' },
        batchSize: 32,
        classWeights,
      }),
      trees: JSON.stringify(trees),
      survey: {
        data: toData(settings),
        columns: [spread(100, 12), spread(1, 1)],
        labels: [spread(5100, 400)],
      },
    },
    output,
  )
  const [manifest, parameters] = [compiled.manifest, compiled.parameters].map(
    (file) => (file as OutputFile).path,
  )
  return { model, maxRounds: compiled.maxRounds, manifest: manifest!, parameters: parameters! }
}

async function train(base: Uint8Array, settings: Case) {
  const parts = await compile(base, settings)
  const { trees: shape, samples: manifest } = await readTreeDescriptor(parts.manifest)
  const rows = new BinnedRows(shape, createSamples(settings), loadBoostingKernels())
  let forest = decodeForest(shape, readFileSync(parts.parameters))
  for (let round = 1; round <= 8; round++)
    forest = growForest(shape, forest, await new Histograms(rows).count(forest, round))
  writeFileSync(parts.parameters, encodeForest(forest))
  return { rows, forest, manifest, published: readFileSync((await publishTrees(parts, output)).path) }
}

it.each(Object.entries(CASES))('publishes what the nodes have evaluated, for %s', async (_name, settings) => {
  const network = buildNetwork(settings)
  const { published, ...trained } = await train(network, settings)
  const collect = (into: number[]): EvaluateRequest => ({
    parameters: new Float32Array(1),
    samples: trained.rows.source,
    onBatch: ({ predictions }) => into.push(...predictions),
  })
  const ofNodes: number[] = []
  const ofFile: number[] = []
  const unweighted = { ...trained.forest, classWeights: new Float32Array() }
  const own = await evaluateForest({ ...trained, forest: unweighted }, collect(ofNodes))
  const compiled = await compileEvaluation(readModel(published), { loss: { type: settings.loss } })
  const evaluator = await LocalTrainer.load(compiled)
  const { metrics } = await evaluator.evaluate(collect(ofFile)).finally(() => evaluator.close())

  expect(new Set(ofNodes).size).toBeGreaterThan(5)
  expect(ofFile).toEqual(ofNodes.map((value) => expect.closeTo(value, 5) as unknown))
  expect(Object.keys(own.metrics).sort()).toEqual(Object.keys(metrics).sort())
  for (const [name, value] of Object.entries(own.metrics))
    expect(value / metrics[name as keyof typeof metrics]!).toBeCloseTo(1, 4)
  expect(descriptionIn(published)).toEqual(descriptionIn(network))
  expect(readModel(published).inputs).toEqual(readModel(network).inputs)
})

it('weighs the classes in the loss as in training, so that early stopping does not give up a rare one', async () => {
  const settings = { loss: SOFTMAX, outputs: 2, toLabels: toClass }
  const trained = await train(buildNetwork(settings), settings)
  const evaluate = async (...weights: number[]) => {
    const forest = { ...trained.forest, classWeights: Float32Array.from(weights) }
    return (await evaluateForest({ ...trained, forest }, { samples: trained.rows.source })).metrics
  }
  const plain = await evaluate()
  const first = await evaluate(1, 0)
  const both = await evaluate(3, 1)
  expect(first.loss).toBeLessThan(plain.loss!)
  expect(both).toEqual({
    accuracy: plain.accuracy,
    loss: expect.closeTo(plain.loss! + 2 * first.loss!) as unknown,
  })
})

describe('a published ensemble', async () => {
  const { published } = await train(buildNetwork(NUMBER), NUMBER)

  it('is replaced by a retraining, which keeps its label scale', async () => {
    expect((await train(published, NUMBER)).published).toEqual(published)
  })

  it('is unchanged as the source of an EdgeModel with the same columns, and rejected with others', () => {
    expect(Buffer.from(applyDataSettings(published, toData(NUMBER)))).toEqual(published)
    const swapped = JSON.stringify({ ...NUMBER.data, columns: COLUMNS.toReversed() })
    expect(() => applyDataSettings(published, swapped)).toThrow('grown for other columns')
  })
})

it('ends a campaign while a file of complete trees can still be read', async () => {
  const { maxRounds = 0, ...parts } = await compile(buildNetwork(NUMBER), NUMBER, { depth: 8 })
  const { trees: shape } = await readTreeDescriptor(parts.manifest)
  const full = {
    ...decodeForest(shape, readFileSync(parts.parameters)),
    starts: new Int32Array(3),
    splits: new Int32Array((maxRounds + 8) * 255 * 3),
    leaves: new Float32Array(maxRounds * 256),
  }
  writeFileSync(parts.parameters, encodeForest(full))
  const published = readFileSync((await publishTrees(parts, output)).path)
  expect(maxRounds).toBeGreaterThan(300)
  expect(readModel(published).nodes.map(({ op }) => op)).toContain('ai.onnx.ml.TreeEnsembleRegressor')
})

it('rejects a model without named columns, and histograms beyond the limit', async () => {
  const bare = modelBytes({ nodes: [node('MatMul', ['x', 'w'], 'y')], initializers: { w: weight(4, 1) } })
  await expect(compile(bare, NUMBER)).rejects.toThrow('spec.inputs one entry, with its columns')
  const long = { ...NUMBER, data: { columns: NUMBERS, window: { rows: 100, order: 'RowsFirst' as const } } }
  await expect(compile(buildNetwork(long), long, { depth: 8, bins: 256 })).rejects.toThrow(
    'lower trainer.trees.depth or bins',
  )
})
