/* The faster forms for models with large images must give the values and gradients of the plain forms. */
import { describe, expect, it } from 'vitest'

import { getChannelBlockSize } from '../../compiler/blocked/block-size.ts'
import { specializeForCpu } from '../../compiler/blocked/index.ts'
import { compileTraining } from '../../compiler/compile.ts'
import { applyDataSettings } from '../../data/data.ts'
import { type Attributes, floatTensor, int, ints, type TensorValue } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { readModel } from '../../onnx/read.ts'
import { Random } from '../../random.ts'
import { filled, modelBytes, node, x as input } from '../../testdata/models.ts'
import { type GraphCase, runGraph } from '../../testing/graph-run.ts'

function numbers(count: number, seed: number): number[] {
  const values = new Float32Array(count)
  new Random(seed, 0).fillNormal(values)
  return [...values]
}

const random = (...shape: number[]): TensorValue =>
  floatTensor(numbers(elementCount(shape), shape.length), shape)

/** Returns the output `y`, all gradients and the new state. `side` is the size of an unrelated convolution's input. */
async function run(given: Omit<GraphCase, 'outputs'>, side: number): Promise<number[][]> {
  const { outputs, gradients, newState } = await runGraph({
    ...given,
    nodes: [node('Conv', ['image', 'kernel'], 'other'), ...given.nodes],
    parameters: { ...given.parameters, image: filled(1, 1, 1, side, side), kernel: filled(1, 1, 1, 2, 2) },
    outputs: [{ name: 'y', dy: (size) => numbers(size, 9) }, { name: 'other' }],
  })
  return [Array.from(outputs.get('y')?.data ?? [], Number), ...gradients.values(), ...newState]
}

/** The largest difference, relative to the largest element of its tensor. */
function distance(actual: readonly number[][], expected: readonly number[][]): number {
  expect(actual.map(({ length }) => length)).toEqual(expected.map(({ length }) => length))
  const largest = (values: readonly number[]): number => values.reduce((a, b) => Math.max(a, Math.abs(b)), 0)
  return largest(
    expected.map(
      (values, tensor) =>
        largest(values.map((each, at) => each - (actual[tensor]?.[at] ?? NaN))) / largest(values),
    ),
  )
}

const pads = ints([1, 1, 1, 1])
const strides = ints([2, 2])

describe('a model with large images', () => {
  it.each([
    ['uses the faster forms', 128, true, false],
    ['keeps the plain forms without an image input', 128, false, true],
    ['keeps the plain forms if its images are one pixel smaller', 127, true, true],
  ])('%s', async (_, side, isImage, hasIm2col) => {
    const file = modelBytes({
      inputs: [input('batch', 1, side, side)],
      nodes: [node('Conv', ['x', 'w'], 'y', { strides: ints([8, 8]) })],
      initializers: { w: random(8, 1, 5, 5) },
    })
    const settings = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 2 } as const
    const model = readModel(isImage ? applyDataSettings(file, '{"image":{}}') : file)
    const { report } = await compileTraining(model, settings)
    expect(JSON.stringify(report).includes('ConvolutionAsProduct')).toBe(hasIm2col)
  })

  it.each([true, false])('has depthwise channels padded at load time: %s', async (isImage) => {
    const file = modelBytes({
      inputs: [input('batch', 1, 128, 128)],
      nodes: [
        node('Conv', ['x', 'w'], 'h', { strides: ints([32, 32]) }),
        node('Conv', ['h', 'depthwise'], 'y', { group: int(12) }),
      ],
      initializers: { w: random(12, 1, 1, 1), depthwise: random(12, 1, 3, 3) },
    })
    const settings = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 2 } as const
    const model = readModel(isImage ? applyDataSettings(file, '{"image":{}}') : file)
    const { trainingStep, evaluation } = await compileTraining(model, settings)
    const isPadded = isImage && (await getChannelBlockSize()) !== undefined
    for (const graph of [trainingStep, evaluation])
      expect((await specializeForCpu(graph)) !== graph).toBe(isPadded)
  })

  it.each<[string, number[], number[], Attributes]>([
    ['Winograd with partial 2×2 tiles', [2, 64, 7, 9], [65, 64, 3, 3], { pads }],
    ['Winograd with partial 4×4 tiles', [6, 64, 7, 9], [65, 64, 3, 3], { pads }],
    ['2×2 tiles with padding on one side', [1, 66, 10, 8], [64, 66, 3, 3], { pads: ints([0, 2, 0, 0]) }],
    ['4×4 tiles with padding on one side', [8, 66, 10, 8], [64, 66, 3, 3], { pads: ints([0, 2, 0, 0]) }],
    ['depthwise channels in partial blocks', [3, 20, 6, 6], [20, 1, 3, 3], { group: int(20), pads }],
    ['strided depthwise channels', [2, 12, 8, 7], [12, 1, 3, 3], { group: int(12), pads, strides }],
  ])('keeps the output and gradients of a convolution: %s', async (_, x, w, attributes) => {
    const given = {
      nodes: [node('Conv', ['x', 'w', 'b'], 'y', attributes)],
      parameters: { x: random(...x), w: random(...w), b: random(w[0] ?? 0) },
    }
    expect(distance(await run(given, 128), await run(given, 4))).toBeLessThan(1e-5)
  })

  it.each([[[3, 2]], [[3, 2, 5]], [[3, 2, 24, 24]]])(
    'keeps the results of BatchNormalization and Relu with a padding row, for the shape %j',
    async (shape) => {
      const given = {
        nodes: [
          node('BatchNormalization', ['x', 'scale', 'bias', 'mean', 'variance'], 'n'),
          node('Relu', ['n'], 'y'),
        ],
        parameters: { x: random(...shape), scale: filled(2, 2), bias: filled(0.5, 2) },
        state: { mean: filled(1, 2), variance: filled(3, 2) },
        batchSize: 3,
        rowMask: [1, 0, 1],
      }
      expect(distance(await run(given, 128), await run(given, 4))).toBeLessThan(1e-5)
    },
  )

  it.each<[string, number[], Attributes]>([
    ['7×7 with stride 2', [8, 1, 7, 7], { strides, pads: ints([3, 3, 3, 3]) }],
    [
      '3×2 with unequal strides and dilation',
      [8, 1, 3, 2],
      { strides: ints([2, 3]), dilations: ints([1, 2]) },
    ],
  ])("keeps the first convolution's output and gradients: %s", async (_, w, attributes) => {
    // A third spatial axis of size 1 selects the plain forms.
    const deepen = ([name, { value }]: [string, Attributes[string]]) => {
      const sizes = value as number[]
      return [
        name,
        ints(name === 'pads' ? [0, ...sizes.slice(0, 2), 0, ...sizes.slice(2)] : [1, ...sizes]),
      ] as const
    }
    const convolve = async (depth: number[], settings: Attributes): Promise<number[][]> => {
      const tensor = (shape: number[]): TensorValue => ({
        ...random(...shape),
        shape: shape.toSpliced(2, 0, ...depth),
      })
      const parameters = { x: tensor([2, 1, 128, 129]), w: tensor(w) }
      return await run({ nodes: [node('Conv', ['x', 'w'], 'y', settings)], parameters }, 4)
    }
    const plain = await convolve([1], Object.fromEntries(Object.entries(attributes).map(deepen)))
    expect(distance(await convolve([], attributes), plain)).toBeLessThan(1e-5)
  })
})
