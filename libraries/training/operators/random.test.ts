/* Random operators must have the specified distribution and be reproducible from the seed. */
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compiler/compile.ts'
import type { TrainingConfigurationInput } from '../configuration.ts'
import { float, floatTensor, int, ints, type Node } from '../graph/graph.ts'
import { decodeModel, readModel } from '../onnx/read.ts'
import { publishModel } from '../onnx/publish.ts'
import { Random } from '../random.ts'
import { LocalTrainer } from '../runtime/local-trainer.ts'
import { modelBytes, type ModelParts, node, someNumbers, weight } from '../testdata/models.ts'
import { runGraph } from '../testing/graph-run.ts'
import { scriptSteps } from '../testing/scripted-steps.ts'

const COUNT = 20_000

async function sampleMoments(made: Node): Promise<{ mean: number; deviation: number }> {
  const uniform = new Float32Array(2 * COUNT)
  new Random(7).fillUniform(uniform)
  const isNormal = made.op.startsWith('RandomNormal')
  const { outputs } = await runGraph({
    nodes: [made],
    parameters: { w: floatTensor(Array<number>(COUNT).fill(0.3), [1, COUNT]) },
    outputs: [{ name: 'y' }],
    uniform: Array.from(isNormal ? uniform : uniform.subarray(0, COUNT)),
  })
  const values = Array.from(outputs.get('y')?.data as Float32Array)
  const mean = values.reduce((sum, value) => sum + value, 0) / COUNT
  const variance = values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / COUNT
  return { mean, deviation: Math.sqrt(variance) }
}

/** Decodes x · encoder + noise. One noise term is drawn per sample, and the other is shared by the whole batch. */
const AUTOENCODER: ModelParts = {
  nodes: [
    node('MatMul', ['x', 'encoder'], 'code'),
    node('RandomNormalLike', ['code'], 'noise', { scale: float(0.1) }),
    node('RandomUniform', [], 'shared', { shape: ints([2]) }),
    node('Sum', ['code', 'noise', 'shared'], 'noisy'),
    node('MatMul', ['noisy', 'decoder'], 'y'),
  ],
  initializers: { encoder: weight(3, 2), decoder: weight(2, 3) },
}

async function train(seed: number, more: Partial<TrainingConfigurationInput> = {}, epochs = 3) {
  const bytes = modelBytes(AUTOENCODER)
  const compiled = await compileTraining(readModel(bytes), {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD' },
    batchSize: 4,
    ...more,
  })
  const trainer = await LocalTrainer.load(compiled)
  const x = Float32Array.from(someNumbers(24))
  const { epochLosses, parameters } = await trainer.trainEpochs({
    parameters: new Float32Array(compiled.initialParameters.buffer),
    samples: { x, y: x, count: 8 },
    epochs,
    learningRate: 0.05,
    seed,
    ...(more.privacy && {
      privacy: scriptSteps([[0, 1, 2, 3]], { fillRandom: (words) => words.fill(seed << 28) }),
    }),
  })
  await trainer.close()
  return {
    epochLosses,
    published: await publishModel(bytes, compiled.manifest, new Uint8Array(parameters.buffer)),
  }
}

describe('random operators', () => {
  it.each([
    {
      made: node('RandomNormalLike', ['w'], 'y', { mean: float(1), scale: float(2) }),
      want: { mean: 1, deviation: 2 },
    },
    { made: node('RandomNormal', [], 'y', { shape: ints([COUNT]) }), want: { mean: 0, deviation: 1 } },
    {
      made: node('RandomUniformLike', ['w'], 'y', { low: float(-1), high: float(3) }),
      want: { mean: 1, deviation: 4 / Math.sqrt(12) },
    },
    {
      made: node('RandomUniform', [], 'y', { shape: ints([COUNT]) }),
      want: { mean: 0.5, deviation: 1 / Math.sqrt(12) },
    },
    {
      made: node('Bernoulli', ['w'], 'y', { dtype: int(1) }),
      want: { mean: 0.3, deviation: Math.sqrt(0.21) },
    },
  ])('draws numbers with the specified mean and standard deviation: $made.op', async ({ made, want }) => {
    const { mean, deviation } = await sampleMoments(made)
    expect(Math.abs(mean - want.mean)).toBeLessThan(0.05)
    expect(Math.abs(deviation - want.deviation)).toBeLessThan(0.05)
  })

  it('trains reproducibly from the seed and publishes a model that is still random', async () => {
    const first = await train(1)
    const again = await train(1)
    const other = await train(2)
    expect(again).toEqual(first)
    expect(other.epochLosses).not.toEqual(first.epochLosses)
    const operators = decodeModel(first.published).graph?.node.map(({ opType }) => opType)
    expect(operators).toEqual(AUTOENCODER.nodes.map(({ op }) => op))
  })

  it('takes the random numbers from the secret source under DP-SGD', async () => {
    const more = { privacy: { clippingNorm: 1, noiseMultiplier: 1 } }
    const first = await train(1, more)
    const again = await train(1, more)
    const other = await train(2, more)
    expect(again.published).toEqual(first.published)
    expect(other.published).not.toEqual(first.published)
  })

  it.each([
    { privacy: undefined, want: [['scale', 'seed']] },
    { privacy: { clippingNorm: 1, noiseMultiplier: 1 }, want: [['scale']] },
  ])('keeps a seed in evaluation only without DP-SGD: $want', async ({ privacy, want }) => {
    const seeded = node('RandomNormalLike', ['code'], 'noise', { scale: float(0.1), seed: float(3) })
    const bytes = modelBytes({ ...AUTOENCODER, nodes: AUTOENCODER.nodes.with(1, seeded) })
    const { evaluation } = await compileTraining(readModel(bytes), {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD' },
      batchSize: 4,
      privacy,
    })
    const found = decodeModel(evaluation).graph?.node.filter(({ opType }) => opType === 'RandomNormalLike')
    expect(found?.map(({ attribute }) => attribute.map(({ name }) => name))).toEqual(want)
  })
})
