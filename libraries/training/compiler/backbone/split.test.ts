import { describe, expect, it } from 'vitest'

import type { TrainingConfigurationInput } from '../../configuration.ts'
import { floatTensor, int, int64Tensor, ints } from '../../graph/graph.ts'
import { elementCount, readManifest } from '../../manifest.ts'
import { publishModel } from '../../onnx/publish.ts'
import { readModel } from '../../onnx/read.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { modelBytes, type ModelParts, node, someNumbers, x } from '../../testdata/models.ts'
import { type CompiledModel, compileTraining } from '../compile.ts'
import { compileEvaluation } from '../evaluation/compile.ts'
import {
  buildImageModel,
  buildParts,
  CLASSES,
  CLASSIFIER,
  FLATTEN,
  HEAD,
  IMAGE,
  secondLayer,
  smallWeight,
  STEM,
} from './testing/models.ts'

type Settings = Partial<TrainingConfigurationInput>

const SETTINGS = {
  loss: { type: 'SoftmaxCrossEntropy' },
  optimizer: { type: 'SGD' },
  batchSize: 4,
  frozen: ['backbone.*'],
} satisfies TrainingConfigurationInput

async function compile(parts: ModelParts, settings: Settings = {}): Promise<CompiledModel> {
  return await compileTraining(readModel(modelBytes(parts)), { ...SETTINGS, cutBackbone: true, ...settings })
}

/** Returns the evaluation loss and the parameters after two epochs, the last batch of which is partial. */
async function train(compiled: CompiledModel): Promise<number[]> {
  const manifest = readManifest(JSON.parse(JSON.stringify(compiled.manifest)))
  const count = 7
  const { input, label } = manifest
  const numbers = someNumbers(count * elementCount(input.shape.slice(1)), 5)
  const labels = Array.from({ length: count * elementCount(label.shape.slice(1)) }, (_, at) => at % CLASSES)
  const samples = {
    count,
    x: Float32Array.from(numbers, (value) => (input.integers ? Math.round(4 + 4 * value) : value)),
    y: label.type === 'int32' ? Int32Array.from(labels) : Float32Array.from(labels),
  }
  const trainer = await LocalTrainer.load({ ...compiled, manifest })
  try {
    const start = new Float32Array(compiled.initialParameters.slice().buffer)
    const request = { parameters: start, samples, epochs: 2, learningRate: 0.02, seed: 1 }
    const { parameters } = await trainer.trainEpochs(request)
    expect(parameters).not.toEqual(start)
    return [(await trainer.evaluate({ parameters, samples })).metrics.loss ?? NaN, ...parameters]
  } finally {
    await trainer.close()
  }
}

const BODY = [...STEM, ...secondLayer()]
const withDropout = (ratio: string): ModelParts =>
  buildParts([...STEM, node('Dropout', ['early', ratio], 'kept'), ...secondLayer('kept'), FLATTEN, HEAD])
const LORA = { type: 'LoRA', rank: 2, targets: ['head.*'] } satisfies Settings['adapters']

interface Case {
  name: string
  parts: ModelParts
  settings?: Settings
  /** Values per sample. Absent if there is no backbone. */
  features?: number
  warning?: RegExp
}

const CASES: Case[] = [
  { name: 'a frozen body', parts: CLASSIFIER, features: 16 },
  { name: 'shards', parts: CLASSIFIER, settings: { threads: 2, update: 'Host' }, features: 16 },
  { name: 'a batch size of 1', parts: CLASSIFIER, settings: { batchSize: 1 }, features: 16 },
  { name: 'batches for a GPU', parts: CLASSIFIER, settings: { device: 'Auto' }, features: 16 },
  { name: 'adapters on the head', parts: CLASSIFIER, settings: { frozen: [], adapters: LORA }, features: 16 },
  { name: 'Dropout that keeps everything', parts: withDropout('zero'), features: 16 },
  {
    name: 'Dropout before the head',
    parts: buildParts([...BODY, node('Dropout', ['pooled'], 'kept'), { ...FLATTEN, inputs: ['kept'] }, HEAD]),
    features: 16,
  },
  {
    name: 'a skip connection',
    parts: buildParts(
      [
        ...BODY,
        node('Mul', ['pooled', 'gate'], 'gated'),
        node('Mul', ['early', 'gated'], 'joined'),
        node('ReduceMean', ['joined'], 'flat', { axes: ints([2, 3]), keepdims: int(0) }),
        HEAD,
      ],
      { initializers: { gate: smallWeight(16, 1, 1) } },
    ),
    features: 16 * 4 * 4 + 16,
  },
  {
    name: 'a head that reads the batch size from the image',
    parts: buildParts(
      [
        ...BODY,
        node('Mul', ['pooled', 'gate'], 'gated'),
        node('Shape', ['x'], 'rows', { end: int(1) }),
        node('Concat', ['rows', 'rest'], 'target', { axis: int(0) }),
        node('Reshape', ['gated', 'target'], 'flat'),
        HEAD,
      ],
      { initializers: { gate: smallWeight(16, 1, 1) } },
    ),
    features: 16,
  },
  {
    name: 'a model exported for one image',
    parts: buildParts([...BODY, node('Reshape', ['pooled', 'target'], 'flat'), HEAD], {
      inputs: [x(1, 3, 8, 8)],
      initializers: { target: int64Tensor([1, 16]) },
    }),
    features: 16,
  },
  {
    name: 'a Squeeze that would remove a batch of 1',
    parts: buildParts([...BODY, node('Squeeze', ['pooled'], 'flat'), HEAD]),
    features: 16,
  },
  {
    name: 'a uint8 input',
    parts: buildParts([node('Cast', ['bytes'], 'x', { to: int(1) }), ...CLASSIFIER.nodes], {
      inputs: [{ ...IMAGE, name: 'bytes', type: 'uint8' }],
    }),
    features: 16,
  },
  {
    name: 'a last frozen value whose first axis is not the batch',
    parts: buildParts([
      ...BODY,
      FLATTEN,
      node('Transpose', ['flat'], 'columns'),
      node('Gemm', ['columns', 'head.weight'], 'y', { transA: int(1) }),
    ]),
    features: 16,
  },
  {
    name: 'a model that computes its own loss',
    parts: buildParts(
      [...CLASSIFIER.nodes, node('Sub', ['y', 'target'], 'error'), node('Abs', ['error'], 'loss')],
      {
        inputs: [IMAGE, { name: 'target', type: 'float32', shape: ['batch', CLASSES] }],
        outputs: ['y', 'loss'],
      },
    ),
    settings: { loss: { type: 'Model' } },
    features: 16,
  },
  {
    name: 'a log-mel front end',
    parts: buildParts(
      [
        node('Conv', ['x', 'backbone.fourier'], 'spectrum', { strides: ints([32]) }),
        node('Mul', ['spectrum', 'spectrum'], 'power'),
        node('Transpose', ['backbone.mel'], 'filters'),
        node('MatMul', ['filters', 'power'], 'bands'),
        node('Add', ['bands', 'half'], 'positive'),
        node('Log', ['positive'], 'pooled'),
        FLATTEN,
        HEAD,
      ],
      {
        inputs: [x('batch', 1, 64)],
        initializers: {
          'backbone.fourier': smallWeight(128, 1, 32),
          'backbone.mel': floatTensor(
            someNumbers(128 * 8).map((value) => Math.abs(value) / 99),
            [128, 8],
          ),
        },
      },
    ),
    features: 16,
  },
  {
    name: 'frozen normalization alone',
    parts: buildParts([node('Mul', ['image', 'half'], 'x'), ...CLASSIFIER.nodes], {
      inputs: [{ ...IMAGE, name: 'image' }],
    }),
    settings: { frozen: [] },
  },
  {
    name: 'features that are much larger than the image',
    parts: buildParts(
      [
        node('Conv', ['x', 'backbone.wide'], 'wide'),
        node('Mul', ['wide', 'gate'], 'gated'),
        node('GlobalAveragePool', ['gated'], 'pooled'),
        FLATTEN,
        HEAD,
      ],
      { initializers: { 'backbone.wide': smallWeight(16, 3, 1, 1), gate: smallWeight(16, 1, 1) } },
    ),
    warning: /not cached, because reading them would take longer than computing them/,
  },
  {
    name: 'a trained layer before the frozen one',
    parts: CLASSIFIER,
    settings: { frozen: ['backbone.second.*'] },
    warning: /not cached, because a layer before them is trained/,
  },
  {
    name: 'running statistics that are not frozen',
    parts: CLASSIFIER,
    settings: { frozen: ['backbone.*.weight', 'backbone.*.bias'] },
    warning:
      /not cached from BatchNormalization "normalized".*"\*\.running_\*": "backbone.norm.running_mean"/,
  },
  {
    name: 'Dropout between frozen layers',
    parts: withDropout('half'),
    warning: /not cached from Dropout "kept".*draws random numbers/,
  },
  {
    name: 'frozen layers that mix the rows of a batch',
    parts: buildParts([
      ...BODY,
      node('ReduceMax', ['pooled'], 'largest', { axes: ints([0]) }),
      node('Sub', ['pooled', 'largest'], 'shifted'),
      { ...FLATTEN, inputs: ['shifted'] },
      HEAD,
    ]),
    warning: /not cached, because a sample's features depend on the other samples/,
  },
]

describe('the backbone', () => {
  it.each(CASES)('trains like the whole model with $name', async ({ parts, settings, features, warning }) => {
    const cut = await compile(parts, settings)
    expect(cut.report.backbone?.featuresPerSample).toBe(features)
    const warnings = cut.warnings.filter((text) => text.includes('not cached'))
    expect(warnings).toEqual(warning ? [expect.stringMatching(warning)] : [])
    const whole = await compile(parts, { ...settings, cutBackbone: false })
    expect(cut.manifest.input.shape).toEqual(whole.manifest.input.shape)
    expect(cut.report.parameters).toEqual(whole.report.parameters)
    const found = await train(cut)
    const expected = await train(whole)
    expect(found).toEqual(expected.map((value) => expect.closeTo(value, 4) as number))
  })

  it('is cut off by default only if the input is an image or audio', async () => {
    const image = await compileTraining(readModel(buildImageModel()), SETTINGS)
    expect(image.manifest.backbone).toMatchObject({ bytes: image.backbone?.length, batchSize: 1 })
    const plain = await compileTraining(readModel(modelBytes(CLASSIFIER)), SETTINGS)
    expect(Object.keys(plain.manifest).filter((key) => ['backbone', 'base'].includes(key))).toEqual([])
  })

  it.each([
    ['in the backbone', 'backbone.*', { backbone: 1, base: 0 }],
    ['behind a trained layer', 'backbone.second.*', { backbone: 0, base: 1 }],
  ])('holds a frozen weight %s once', async (_, pattern, expected) => {
    const compiled = await compile(CLASSIFIER, { frozen: [pattern] })
    const weight = Buffer.from(Float32Array.from(smallWeight(16, 16, 3, 3).data as Float32Array).buffer)
    const holds = (file: Uint8Array = new Uint8Array()): number => Number(Buffer.from(file).includes(weight))
    expect({ backbone: holds(compiled.backbone), base: holds(compiled.base) }).toEqual(expected)
    expect(holds(compiled.trainingStep) + holds(compiled.evaluation)).toBe(0)
  })

  it('is the same in a campaign on the published version, whose head starts where it ended', async () => {
    const source = buildImageModel()
    const first = await compileTraining(readModel(source), SETTINGS)
    const trained = new Uint8Array(Float32Array.from((await train(first)).slice(1)).buffer)
    const published = await publishModel(source, first.manifest, trained)
    const next = await compileTraining(readModel(published), SETTINGS)
    expect(next.backbone).toBeDefined()
    expect([next.backbone, next.initialParameters]).toEqual([first.backbone, trained])
  })

  it('keeps the base weights of adapters in int8', async () => {
    const settings = { frozen: [], adapters: { ...LORA, baseWeights: 'Int8' as const } }
    const cut = await compile(CLASSIFIER, settings)
    const whole = await compile(CLASSIFIER, { ...settings, cutBackbone: false })
    expect(cut.backbone?.length).toBeLessThan(4 * 16 * 16 * 3 * 3)
    expect(await train(cut)).toEqual((await train(whole)).map((value) => expect.closeTo(value, 4) as number))
  })

  it('needs activations for one sample in the memory estimate, whatever the batch size', async () => {
    const peak = async (settings: Settings) => (await compile(CLASSIFIER, settings)).report.memory.peak
    const growth = async (cutBackbone: boolean) =>
      (await peak({ cutBackbone, batchSize: 4096 })) - (await peak({ cutBackbone, batchSize: 2048 }))
    expect(await growth(true)).toBeLessThan((await growth(false)) / 5)
  })

  it('stays in the graph of an Evaluation task, which runs small batches', async () => {
    const { manifest } = await compileEvaluation(readModel(buildImageModel()), { ...SETTINGS, batchSize: 32 })
    expect([manifest.backbone, manifest.evaluationBatchSize]).toEqual([undefined, 4])
  })
})
