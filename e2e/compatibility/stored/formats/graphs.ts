// The forms of compiled graphs that 0.3.0 added. A hub keeps a campaign's graphs across an upgrade, so each sample is
// also trained for a step.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { computeDigest } from '#util/digest.ts'
import type * as LargeImages from '#training/compiler/blocked/large-images.ts'
import type * as Lockstep from '#training/compiler/lockstep/format.ts'
import type * as Training from '#training/index.ts'
import type * as Onnx from '#training/onnx/read.ts'
import type * as Frozen from '#training/runtime/features/frozen-file.ts'
import { scriptSteps } from '#training/testing/scripted-steps.ts'

import { encodeModel, floats, node, value, weight } from '../../behaviour/corpus/onnx.ts'
import type { Formats, Load } from '../format.ts'

type Settings = Partial<Training.TrainingConfigurationInput>

/** The last bits of trained parameters depend on the CPU. */
export const TOLERANCE = 1e-5
const ROWS = 4
const addNoise = (sum: Float64Array, scale: { sensitivity: number; noiseMultiplier: number }): void =>
  sum.set(sum.map((each) => each + scale.sensitivity * scale.noiseMultiplier))
const PRIVATE_STEPS = {
  ...scriptSteps([], { addNoise }),
  steps: 1,
  sampleBatch: (count: number) => Uint32Array.from({ length: count }, (_, index) => index),
  // Releases up to 0.4.0 call this in place of takeNoisyMean.
  addNoise,
  fillRandom: (words: Uint32Array) => words.fill(1),
}

function buildModel(
  shape: number[],
  nodes: ReturnType<typeof node>[],
  ...others: ReturnType<typeof weight>[]
) {
  const ends = { inputs: [value('x', ['N', ...shape])], outputs: [value('y', ['N', 2])] }
  return encodeModel({ ...ends, nodes, initializers: [weight('w', 2, 2), ...others] })
}

const POOLED = [node('p = GlobalAveragePool c'), node('f = Flatten p')]
export const LINEAR = buildModel([2], [node('y = MatMul x w')])
/** `first` becomes the backbone. `wide` and `last` follow a trainable layer, and are large enough for base weights. */
const PARTLY_FROZEN = buildModel(
  [1, 4, 4],
  [
    node('c = Conv x first'),
    ...POOLED,
    node('h = MatMul f w'),
    node('k = MatMul h wide'),
    node('y = MatMul k last'),
  ],
  weight('first', 2, 1, 3, 3),
  weight('wide', 2, 512),
  weight('last', 512, 2),
)
const LARGE_IMAGES = buildModel(
  [1, 128, 128],
  [node('c = Conv x first', { strides: [8, 8] }), ...POOLED, node('y = MatMul f w')],
  weight('first', 2, 1, 3, 3),
)
const NORMALIZED = buildModel(
  [2],
  [node('h = MatMul x w'), node('y = BatchNormalization h scale shift mean variance')],
  ...['scale', 'shift', 'mean', 'variance'].map((name) => floats(name, 1, 0.5)),
)

export async function compile(
  load: Load,
  file: Uint8Array,
  settings: Settings = {},
): Promise<Training.CompiledModel> {
  const { compileTraining, readModel } = await load<typeof Training>('libraries/training/index.ts')
  const defaults = {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: ROWS,
  } as const
  return await compileTraining(readModel(file), { ...defaults, stepsPerCall: 1, ...settings })
}

export async function writeGraphs(
  load: Load,
  folder: string,
  compiled: Training.CompiledModel,
): Promise<void> {
  const { joinFrozenFile } = await load<typeof Frozen>('libraries/training/runtime/features/frozen-file.ts')
  const { manifest, trainingStep, evaluation, initialParameters } = compiled
  const files = { descriptor: JSON.stringify(manifest), trainingStep, evaluation, initialParameters }
  for (const [name, content] of Object.entries({ ...files, frozen: joinFrozenFile(compiled) ?? '' }))
    await writeFile(join(folder, name), content)
}

export async function trainStep(
  load: Load,
  folder: string,
  y: Int32Array | Float32Array = Int32Array.of(0, 1, 1, 1),
): Promise<{ found: object; graphs: Training.TrainingArtifacts }> {
  const { LocalTrainer, readManifest } = await load<typeof Training>('libraries/training/index.ts')
  const { openFrozenFile } = await load<typeof Frozen>('libraries/training/runtime/features/frozen-file.ts')
  const read = async (name: string): Promise<Buffer> => await readFile(join(folder, name))
  const manifest = readManifest(JSON.parse((await read('descriptor')).toString()))
  const graphs = {
    manifest,
    trainingStep: await read('trainingStep'),
    evaluation: await read('evaluation'),
    ...(await openFrozenFile(join(folder, 'frozen'), manifest)),
  }
  const length = manifest.input.shape.slice(1).reduce((product, size) => product * size, ROWS)
  const x = Float32Array.from({ length }, (_, index) => ((index * 5) % 7) / 4)
  const samples = { x, y, count: ROWS }
  const initial = new Float32Array(Uint8Array.from(await read('initialParameters')).buffer)
  const request = { samples, parameters: initial, epochs: 1, learningRate: 0.5, seed: 1 }
  const trainer = await LocalTrainer.load(graphs)
  try {
    const { parameters } = await trainer.trainEpochs({
      ...request,
      ...(manifest.privacy && { privacy: PRIVATE_STEPS }),
    })
    const { loss } = (await trainer.evaluate({ samples, parameters })).metrics
    return { found: { manifest, trained: [...parameters], loss }, graphs }
  } finally {
    await trainer.close()
  }
}

export const GRAPH_FORMATS: Formats = {
  'frozen weights with a backbone': {
    tolerance: TOLERANCE,
    write: async (load, folder) =>
      writeGraphs(
        load,
        folder,
        await compile(load, PARTLY_FROZEN, { frozen: ['first', 'wide', 'last'], cutBackbone: true }),
      ),
    read: async (load, folder) => (await trainStep(load, folder)).found,
  },
  'tributary.large_images': {
    tolerance: TOLERANCE,
    write: async (load, folder) =>
      writeGraphs(load, folder, await compile(load, LARGE_IMAGES, { fasterForms: true })),
    read: async (load, folder) => {
      const { hasLargeImages } = await load<typeof LargeImages>(
        'libraries/training/compiler/blocked/large-images.ts',
      )
      const { decodeModel } = await load<typeof Onnx>('libraries/training/onnx/read.ts')
      const { found, graphs } = await trainStep(load, folder)
      const marks = [graphs.trainingStep, graphs.evaluation].map((file) => hasLargeImages(decodeModel(file)))
      return { ...found, marks }
    },
  },
  'lockstep step': {
    tolerance: TOLERANCE,
    write: async (load, folder) =>
      writeGraphs(
        load,
        folder,
        await compile(load, NORMALIZED, { fasterForms: true, threads: 2, update: 'Host' }),
      ),
    read: async (load, folder) => {
      const { readLockstep } = await load<typeof Lockstep>('libraries/training/compiler/lockstep/format.ts')
      const { found, graphs } = await trainStep(load, folder)
      const lockstep = readLockstep(graphs.trainingStep)
      return lockstep && { ...found, plan: lockstep.plan, graph: computeDigest(lockstep.graph) }
    },
  },
  'graphs for DP-SGD': {
    tolerance: TOLERANCE,
    write: async (load, folder) =>
      writeGraphs(
        load,
        folder,
        await compile(load, LINEAR, { privacy: { clippingNorm: 0.5, noiseMultiplier: 1.5 } }),
      ),
    read: async (load, folder) => (await trainStep(load, folder)).found,
  },
}
