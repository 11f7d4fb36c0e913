import { describe, expect, it } from 'vitest'
import { compileTraining } from '../compiler/compile.ts'
import { floatTensor, int, int64Tensor, ints, type ValueInfo } from '../graph/graph.ts'
import * as ort from '../onnx/onnx-runtime.ts'
import { publishModel } from '../onnx/publish.ts'
import { readModel } from '../onnx/read.ts'
import { LocalTrainer } from '../runtime/local-trainer.ts'
import { filled, modelBytes, node, someNumbers, weight, x } from '../testdata/models.ts'
import { type PlannedData, prepareForServing } from './data.ts'
import { descriptionIn } from './data-description.ts'
import { constant } from './preprocessing.ts'

const prepare = (model: Uint8Array, data: PlannedData): Uint8Array =>
  prepareForServing(model, JSON.stringify(data))
const identity = (...inputs: ValueInfo[]): Uint8Array =>
  modelBytes({ inputs, nodes: [node('Cast', ['x'], 'y', { to: int(1) })] })
const bytesInput = (...shape: (number | string)[]): ValueInfo => ({ ...x(...shape), type: 'uint8' })

async function run(model: Uint8Array, values: readonly number[], output = 'y'): Promise<number[]> {
  const session = await ort.InferenceSession.create(model)
  const [, ...sample] = readModel(model).inputs[0]!.shape
  const outputs = await session.run({ x: new ort.Tensor('float32', values, [1, ...sample.map(Number)]) })
  return [...(outputs[output]!.data as Float32Array)]
}

const SETTINGS = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 2 } as const

describe('a media input', () => {
  it.each([
    [
      x('n', 3, 4, 5),
      { image: {} },
      [3, 4, 5],
      { height: 4, width: 5, channels: 3, layout: 'ChannelsFirst' },
    ],
    [x('n', 4, 5, 1), { image: {} }, [4, 5, 1], { height: 4, width: 5, channels: 1, layout: 'ChannelsLast' }],
    [x('n', 4, 5), { image: {} }, [4, 5], { height: 4, width: 5, channels: 1, bitDepth: 8 }],
    [x('n', 3, 4, 3), { image: { layout: 'ChannelsLast' } }, [3, 4, 3], { height: 3, width: 4 }],
    [x('n', 3, 'h', 'w'), { image: { resize: 6, crop: 4 } }, [3, 4, 4], { height: 4, width: 4, resize: 6 }],
    [x('', '', '', 3), { image: { height: 2, width: 6 } }, [2, 6, 3], { interpolation: 'Bilinear' }],
    [bytesInput('n', 4, 4, 3), { image: {} }, [4, 4, 3], { channels: 3 }],
    [x('n', 1, 80), { audio: { sampleRate: 8000 } }, [1, 80], { sampleRate: 8000, samples: 80 }],
    [x('n', 'time'), { audio: { sampleRate: 100, seconds: 0.29 } }, [29], { samples: 29 }],
  ] as const)('of %j resolves %j', (input, data, shape, described) => {
    const model = prepare(identity(input), { ...data, classes: ['a', 'b', 'c'] })
    const { image, audio, classes } = descriptionIn(model)!
    expect([image ?? audio, classes]).toMatchObject([described, ['a', 'b', 'c']])
    expect(readModel(model).inputs).toMatchObject([{ type: input.type, shape: [input.shape[0], ...shape] }])
  })

  it.each<[ValueInfo, PlannedData, string]>([
    [x('n', 784), { image: {} }, 'has shape [batch, 784]; expected [batch, channels, height, width] or'],
    [x('n', 4, 8, 8), { image: {} }, 'with 1 or 3 channels'],
    [x('n', 3, 8, 3), { image: {} }, 'set layout'],
    [x('n', 3, 'h', 'w'), { image: { resize: 8 } }, 'the model takes any height'],
    [x('n', 3, 8, 8), { image: { resize: 9, crop: 7 } }, "crop is 7, but the model's input has height 8"],
    [x('n', 3, 8, 8), { image: { resize: 7 } }, 'resize is 7, too small for a crop of 8 × 8'],
    [x('n', 1, 8, 8), { image: { mean: [1, 2, 3] } }, 'mean has 3 values, but the model takes grayscale'],
    [bytesInput('n', 3, 8, 8), { image: { std: [2] } }, 'takes 8-bit pixels as they are; remove std'],
    [bytesInput('n', 3, 8, 8), { image: { bitDepth: 16 } }, 'remove bitDepth'],
    [bytesInput('n', 80), { audio: { sampleRate: 80 } }, 'has type uint8; expected float32'],
    [x('time', 'batch'), { audio: { sampleRate: 80 } }, 'with the batch first'],
    [x('n', 32, 40), { audio: { sampleRate: 80 } }, 'Compute spectrograms inside the model'],
    [x('n', 'time'), { audio: { sampleRate: 80 } }, 'set seconds'],
    [
      x('n', 160),
      { audio: { sampleRate: 80, seconds: 1 } },
      'makes 80 samples at 80 Hz, but the model takes 160',
    ],
  ])('of %j rejects %j', (input, data, message) => {
    expect(() => prepare(identity(input), data)).toThrow(message)
  })

  it('must be the only input', () => {
    const model = identity(x('n', 3, 8, 8), { ...x('n', 2), name: 'speed' })
    expect(() => prepare(model, { image: {} })).toThrow('the model has 2 inputs')
  })
})

describe('the normalization of an image', () => {
  const image = { divideBy: 2, mean: [1, 2, 3], std: [4] }
  const PIXELS = [10, 10, 10, 18, 18, 18]

  it.each<[ValueInfo, PlannedData['image'], number[], number[]]>([
    [x('n', 2, 2), {}, [0, 255, 255, 0], [0, 1, 1, 0]],
    [x('n', 1, 2), { bitDepth: 16 }, [0, 65535], [0, 1]],
    [x('n', 1, 2), { divideBy: 1 }, [0, 255], [0, 255]],
    [x('n', 3, 1, 2), image, PIXELS, [1, 1, 0.75, 1.75, 1.5, 1.5]],
    [x('n', 2, 1, 3), image, PIXELS, [1, 0.75, 0.5, 2, 1.75, 1.5]],
  ])('of %j follows %j', async (input, settings, pixels, expected) => {
    expect(await run(prepare(identity(input), { image: settings }), pixels)).toEqual(expected)
  })

  const source = modelBytes({
    inputs: [x('n', 3, 1, 2)],
    nodes: [constant('w', filled(0.5, 3, 1, 2)), node('Mul', ['x', 'w'], 'y')],
  })
  const first = prepare(source, { image })

  it('is not trained, and not added again to a published version', async () => {
    const { manifest, initialParameters } = await compileTraining(readModel(first), SETTINGS)
    expect(manifest.parameters.map(({ name }) => name)).toEqual(['w'])
    const published = await publishModel(first, manifest, initialParameters)
    for (const again of [image, {}, { std: [4, 4, 4] }])
      expect(await run(prepare(published, { image: again }), PIXELS)).toEqual(await run(first, PIXELS))
  })

  it.each<[PlannedData, string]>([
    [{ image: { mean: [0.5] } }, "mean is 0.5, but the model's input is already normalized with 1, 2, 3"],
    [{ image: { bitDepth: 16 } }, 'bitDepth is 16, but the model was trained with 8'],
    [{ image: {}, reconstruct: true }, 'start from the exported file'],
  ])('of a published version cannot change to %j', (data, message) => {
    expect(() => prepare(first, data)).toThrow(message)
  })

  it('applies to the target of an autoencoder', async () => {
    const data = { image: {}, reconstruct: true }
    const model = prepare(source, data)
    for (const version of [model, prepare(model, data)])
      expect(await run(version, Array<number>(6).fill(255), 'anomaly_score')).toEqual([0.25])
  })
})

describe('a log-mel spectrogram in the graph', () => {
  const head = [
    node('MatMul', ['power', 'mel'], 'bands'),
    node('Log', ['bands'], 'log'),
    node('Flatten', ['log'], 'flat'),
    node('Gemm', ['flat', 'w'], 'y'),
  ]
  const FRONTS = {
    STFT: [
      constant('hop', int64Tensor([4], [])),
      constant('last', int64Tensor([-1])),
      constant('window', floatTensor([0, 0.5, 1, 0.5], [4])),
      node('Unsqueeze', ['x', 'last'], 'signal'),
      node('STFT', ['signal', 'hop', 'window'], 'bins'),
      node('Mul', ['bins', 'bins'], 'squares'),
      node('ReduceSum', ['squares', 'last'], 'power', { keepdims: int(0) }),
    ],
    Conv: [
      constant('axis', int64Tensor([1])),
      constant('fourier', weight(3, 1, 4)),
      node('Unsqueeze', ['x', 'axis'], 'signal'),
      node('Conv', ['signal', 'fourier'], 'bins', { strides: ints([4]) }),
      node('Mul', ['bins', 'bins'], 'squares'),
      node('Transpose', ['squares'], 'power', { perm: ints([0, 2, 1]) }),
    ],
  }

  it.each(['STFT', 'Conv'] as const)('trains with %s', async (front) => {
    const nodes = [...FRONTS[front], constant('mel', filled(1, 3, 2)), ...head]
    const source = modelBytes({ inputs: [x('n', 'time')], nodes, initializers: { w: weight(4, 1) } })
    const model = prepare(source, { audio: { sampleRate: 8, seconds: 1 } })
    const compiled = await compileTraining(readModel(model), SETTINGS)
    const trainer = await LocalTrainer.load(compiled)
    const samples = { x: Float32Array.from(someNumbers(16, 7)), y: Float32Array.of(1, -1), count: 2 }
    const initial = new Float32Array(compiled.initialParameters.slice().buffer)
    const { parameters } = await trainer.trainEpochs({
      parameters: initial,
      samples,
      epochs: 20,
      learningRate: 0.01,
      seed: 1,
    })
    await trainer.close()
    const trained = await publishModel(model, compiled.manifest, new Uint8Array(parameters.slice().buffer))
    const measure = async (version: Uint8Array): Promise<number> => {
      const [one = NaN] = await run(version, [...samples.x.slice(0, 8)])
      const [other = NaN] = await run(version, [...samples.x.slice(8)])
      return (one - 1) ** 2 + (other + 1) ** 2
    }
    expect(await measure(trained)).toBeLessThan(await measure(model))
  })
})
