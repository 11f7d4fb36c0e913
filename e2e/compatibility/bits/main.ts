// Trains models with a release's compiler and trainer. Prints the digest of their parameters, and their loss.
// node e2e/compatibility/bits/main.ts <sources>
import { computeDigest } from '#util/digest.ts'
import type * as Training from '#training/index.ts'

import { MODELS } from '../behaviour/corpus/models.ts'
import { encodeModel, node, value, weight } from '../behaviour/corpus/onnx.ts'
import { importFrom } from '../release.ts'

type Settings = Partial<Training.TrainingConfigurationInput>

const SAMPLES = 7
/** A multiple of 4, but of no CPU's channel block. */
const CHANNELS = 12

function buildCnn(side: number): Uint8Array {
  const ones = (name: string) => ({ ...weight(name, CHANNELS), floatData: Array<number>(CHANNELS).fill(1) })
  return encodeModel({
    inputs: [value('x', ['N', 1, side, side])],
    outputs: [value('y', ['N', 2])],
    nodes: [
      node('c = Conv x first', { strides: [8, 8] }),
      node('n = BatchNormalization c scale shift mean variance'),
      node('a = Relu n'),
      node('d = Conv a depthwise bias', { group: CHANNELS }),
      node('pooled = GlobalAveragePool d'),
      node('flat = Flatten pooled'),
      node('y = MatMul flat w'),
    ],
    initializers: [
      weight('first', CHANNELS, 1, 5, 5),
      weight('depthwise', CHANNELS, 1, 3, 3),
      weight('w', CHANNELS, 2),
      ...['bias', 'shift', 'mean'].map((name) => weight(name, CHANNELS)),
      ...['scale', 'variance'].map(ones),
    ],
  })
}

const CASES: Readonly<Record<string, [Uint8Array, Settings]>> = {
  dense: [MODELS['dense']?.onnx ?? new Uint8Array(), { optimizer: { type: 'Adam' } }],
  'large images from a table': [buildCnn(128), {}],
  'BatchNormalization on two threads': [buildCnn(32), { threads: 2, update: 'Host' }],
}

const { compileTraining, LocalTrainer, readModel } = await importFrom<typeof Training>(
  process.argv[2] ?? '',
  'libraries/training/index.ts',
)

async function train(file: Uint8Array, settings: Settings): Promise<object> {
  const defaults = {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: 4,
  } as const
  const compiled = await compileTraining(readModel(file), { ...defaults, ...settings })
  const length = compiled.manifest.input.shape.slice(1).reduce((product, size) => product * size, SAMPLES)
  const samples = {
    x: Float32Array.from({ length }, (_, index) => Math.sin(index * 12.9898)),
    y: Int32Array.from({ length: SAMPLES }, (_, index) => index % 2),
    count: SAMPLES,
  }
  const trainer = await LocalTrainer.load(compiled)
  const request = { samples, epochs: 2, learningRate: 0.1, seed: 1 }
  const initial = new Float32Array(compiled.initialParameters.buffer)
  const { parameters } = await trainer.trainEpochs({ ...request, parameters: initial })
  const { metrics } = await trainer.evaluate({ samples, parameters })
  await trainer.close()
  const bytes = new Uint8Array(parameters.buffer, parameters.byteOffset, parameters.byteLength)
  return { parameters: computeDigest(bytes), loss: metrics.loss }
}

const results: Record<string, object> = {}
for (const [name, [file, settings]] of Object.entries(CASES)) results[name] = await train(file, settings)
process.stdout.write(JSON.stringify(results))
