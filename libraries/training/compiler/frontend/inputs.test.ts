/* Tests multiple inputs and integer inputs, all fed from one float32 row per sample. */
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compile.ts'
import { floatTensor, int, int64Tensor, ints, type ValueInfo } from '../../graph/graph.ts'
import { readModel } from '../../onnx/read.ts'
import { InferenceSession, Tensor } from '../../onnx/onnx-runtime.ts'
import { findProblems } from './prepare.ts'
import type { Samples } from '../../runtime/samples.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { removeUnusedInputs } from '../../onnx/transforms/unused-inputs.ts'
import { MLP, modelBytes, type ModelParts, node, someNumbers, weight, x } from '../../testdata/models.ts'

/** y = (features + flag + (tokens as numbers)) · w */
const SIDE_BY_SIDE: ModelParts = {
  inputs: [input('features', 'float32', 2), input('flag', 'bool', 1), input('tokens', 'int64', 2)],
  nodes: [
    node('Cast', ['flag'], 'f', { to: int(1) }),
    node('Cast', ['tokens'], 't', { to: int(1) }),
    node('Add', ['features', 'f'], 'sum'),
    node('Add', ['sum', 't'], 'all'),
    node('MatMul', ['all', 'w'], 'y'),
  ],
  initializers: { w: weight(2, 1) },
}

function input(name: string, type: ValueInfo['type'], size: number): ValueInfo {
  return { name, type, shape: ['batch', size] }
}

async function loadTrainer(parts: ModelParts): Promise<LocalTrainer> {
  const compiled = await compileTraining(readModel(modelBytes(parts)), {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD' },
    batchSize: 2,
  })
  return LocalTrainer.load(compiled)
}

async function evaluateLoss(trainer: LocalTrainer, samples: Samples, parameters: number[]): Promise<number> {
  const result = await trainer.evaluate({ parameters: Float32Array.from(parameters), samples })
  return result.metrics.loss ?? NaN
}

describe('several inputs', () => {
  it('limits each column to the table that it indexes', async () => {
    const trainer = await loadTrainer({
      inputs: [input('features', 'float32', 1), input('categories', 'int64', 2)],
      nodes: [
        node('Slice', ['categories', 'zero', 'end', 'zero'], 'whole'),
        ...['first', 'last'].flatMap((column) => [
          node('Gather', [column === 'first' ? 'categories' : 'whole', column], `${column}.index`, {
            axis: int(1),
          }),
          node('Gather', [`${column}.table`, `${column}.index`], `${column}.value`),
        ]),
        node('Sum', ['features', 'first.value', 'last.value'], 'y'),
      ],
      initializers: {
        first: { ...int64Tensor([0]), shape: [] },
        last: { ...int64Tensor([-1]), shape: [] },
        zero: int64Tensor([0]),
        end: int64Tensor([1000]),
        'first.table': weight(3, 1),
        'last.table': weight(5, 1),
      },
    })
    expect(trainer.manifest.input.integers?.slice(1)).toEqual([
      { first: 1, count: 1, minimum: -3, maximum: 2 },
      { first: 2, count: 1, minimum: -5, maximum: 4 },
    ])
    await trainer.close()
  })

  it('reads the inputs from one row in graph order', async () => {
    const trainer = await loadTrainer(SIDE_BY_SIDE)
    expect(trainer.manifest.input).toEqual({
      name: 'samples',
      shape: [2, 5],
      type: 'float32',
      integers: [
        { first: 2, count: 1, minimum: 0, maximum: 1 },
        { first: 3, count: 2, minimum: -(2 ** 24), maximum: 2 ** 24 },
      ],
    })
    // (0.5 + 1 + 10) · 2 + (0.25 + 1 + 20) · 3
    const samples = { x: Float32Array.of(0.5, 0.25, 1, 10, 20), y: Float32Array.of(86.75 + 3), count: 1 }
    expect(await evaluateLoss(trainer, samples, [2, 3])).toBeCloseTo(9)
    await trainer.close()
  })

  it.each([
    { x: [0.5, 0.25, 2, 10, 20], want: 'samples.x[2] is 2, expected an integer from 0 to 1' },
    { x: [0.5, 0.25, 1, 10, 20.5], want: 'samples.x[4] is 20.5, expected an integer from -16777216' },
  ])('rejects an invalid integer with "$want"', async ({ x, want }) => {
    const trainer = await loadTrainer(SIDE_BY_SIDE)
    const samples = { x: Float32Array.from(x), y: Float32Array.of(0), count: 1 }
    await expect(evaluateLoss(trainer, samples, [2, 3])).rejects.toThrow(want)
    await trainer.close()
  })
})

describe('an input whose batch axis is not first', () => {
  /** An LSTM over x [time, batch, 2] with initial state h [1, batch, 3]. y is its final state. */
  const RECURRENT: ModelParts = {
    inputs: [
      { name: 'x', type: 'float32', shape: [4, 'batch', 2] },
      { name: 'h', type: 'float32', shape: [1, 'batch', 3] },
      { name: 'c', type: 'float32', shape: ['batch', 1, 3] },
    ],
    nodes: [
      node('Transpose', ['c'], 'cell', { perm: ints([1, 0, 2]) }),
      {
        ...node('LSTM', ['x', 'w', 'r', '', '', 'h', 'cell'], ''),
        outputs: ['', 'last'],
        attributes: { hidden_size: int(3) },
      },
      node('Squeeze', ['last', 'first'], 'y'),
    ],
    initializers: { w: weight(1, 12, 2), r: weight(1, 12, 3), first: int64Tensor([0]) },
  }

  it('transposes samples to the layout that the model expects', async () => {
    const trainer = await loadTrainer(RECURRENT)
    const { shape } = trainer.manifest.input
    expect(shape).toEqual([2, 8 + 3 + 3])
    const samples = { x: Float32Array.from(someNumbers(28)), y: new Float32Array(6), count: 2 }
    const weights = [...weight(1, 12, 2).data, ...weight(1, 12, 3).data].map(Number)
    const loss = await evaluateLoss(trainer, samples, weights)
    await trainer.close()

    const first = samples.x.subarray(0, 14)
    const second = samples.x.subarray(14)
    const steps = [0, 2, 4, 6].flatMap((at) => [...first.slice(at, at + 2), ...second.slice(at, at + 2)])
    const session = await InferenceSession.create(modelBytes(RECURRENT), { logSeverityLevel: 4 })
    const { y } = await session.run({
      x: new Tensor('float32', steps, [4, 2, 2]),
      h: new Tensor('float32', [...first.slice(8, 11), ...second.slice(8, 11)], [1, 2, 3]),
      c: new Tensor('float32', [...first.slice(11), ...second.slice(11)], [2, 1, 3]),
    })
    await session.release()
    const squares = Array.from(y?.data as Float32Array, (value) => value ** 2)
    expect(loss).toBeCloseTo(squares.reduce((sum, square) => sum + square, 0) / squares.length, 6)
  })

  it('identifies the batch axis by its dimension name', () => {
    const model = (time: ValueInfo['shape']): string[] =>
      findProblems(
        readModel(
          modelBytes({ ...RECURRENT, inputs: [{ ...x(), shape: time }, ...RECURRENT.inputs!.slice(1)] }),
        ),
      )
    expect(model([4, 'batch', 2])).toEqual([])
    expect(model([4, 'people', 2])).toEqual([
      expect.stringMatching(
        /^input "x": dimension 1 is "people", and only the batch may vary; .* --size people=128"/,
      ),
      'inputs "x" and "h" have first dimensions of 4 and "batch"; both must be the batch',
      'inputs "x" and "c" have first dimensions of 4 and "batch"; both must be the batch',
    ])
    expect(model(['', 'batch', 2])).toEqual([
      expect.stringMatching(
        /^input "x": dimension 0 is dynamic, and only the batch may vary; .* --size x:0=128"/,
      ),
    ])
    expect(model([])).toEqual([expect.stringMatching(/^input "x" is a single number for the whole batch; /)])
  })
})

describe('an integer input', () => {
  const EMBEDDING: ModelParts = {
    inputs: [{ ...x('batch', 3), type: 'int64' }],
    nodes: [
      node('Gather', ['table', 'x'], 'rows'),
      node('ReduceSum', ['rows', 'last'], 'sums', { keepdims: int(0) }),
      node('Mul', ['sums', 'third'], 'scaled'),
      node('ReduceSum', ['scaled', 'last'], 'y'),
    ],
    initializers: { table: weight(5, 2), last: int64Tensor([-1]), third: floatTensor([1 / 3], []) },
  }

  it('trains an embedding from token IDs', async () => {
    const trainer = await loadTrainer(EMBEDDING)
    const samples = { x: Float32Array.of(0, 4, 4, 1, 1, 1), y: Float32Array.of(1, 1), count: 2 }
    const parameters = new Float32Array(10)
    const request = { parameters, samples, epochs: 1, learningRate: 0.5, seed: 1 }
    const trained = await trainer.trainEpochs(request)
    // At 0, the slope of the squared error is -2. Each use of an element has weight 1/3, and each sample has weight
    // 1/2.
    const rows = [1, 3, 0, 0, 2].flatMap((uses) => [uses / 6, uses / 6])
    for (const [index, value] of rows.entries()) expect(trained.parameters[index]).toBeCloseTo(value, 5)
    await trainer.close()
  })

  it('sums the gradient of a frequent token correctly with several threads', async () => {
    const count = 20_000
    const compiled = await compileTraining(
      readModel(modelBytes({ ...EMBEDDING, inputs: [{ ...x('batch', count), type: 'int64' }] })),
      { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 1, threads: 2 },
    )
    const trainer = await LocalTrainer.load(compiled)
    const label = trainer.manifest.label.shape.at(-1) ?? 1
    const samples = { x: new Float32Array(count), y: new Float32Array(label).fill(1), count: 1 }
    const request = { parameters: new Float32Array(10), samples, epochs: 1, learningRate: 3, seed: 1 }
    for (let turn = 0; turn < 10; turn++) {
      const { parameters } = await trainer.trainEpochs(request)
      // At 0, each label element has slope -2 / label. Each use of the token gets a third of that slope.
      const want = (request.learningRate * 2 * (count / label)) / 3
      expect((parameters[0] ?? NaN) / want).toBeCloseTo(1, 3)
    }
    await trainer.close()
  })

  it('rejects a token ID outside the embedding table', async () => {
    const trainer = await loadTrainer(EMBEDDING)
    const samples = { x: Float32Array.of(0, 5, 4), y: Float32Array.of(1), count: 1 }
    const evaluated = trainer.evaluate({ parameters: new Float32Array(10), samples })
    await expect(evaluated).rejects.toThrow('samples.x[1] is 5, expected an integer from -5 to 4')
    await trainer.close()
  })

  it('has its original shape in the graph descriptor', async () => {
    const trainer = await loadTrainer({
      inputs: [{ ...x('batch', 3, 1), type: 'int32' }],
      nodes: [
        node('Cast', ['x'], 'numbers', { to: int(1) }),
        node('Squeeze', ['numbers', 'last'], 'row'),
        node('MatMul', ['row', 'w'], 'y'),
      ],
      initializers: { last: int64Tensor([-1]), w: weight(3, 1) },
    })
    expect(trainer.manifest.input.shape).toEqual([2, 3, 1])
    const samples = { x: Float32Array.of(1, 2, 3), y: Float32Array.of(14), count: 1 }
    expect(await evaluateLoss(trainer, samples, [1, 2, 3])).toBe(0)
    await trainer.close()
  })
})

describe('a constant that a converter left as a graph input', () => {
  const stray: ValueInfo = { name: 'mean', type: 'float32', shape: [1, 1, 3] }
  const bytes = modelBytes({ ...MLP, inputs: [x('batch', 3), stray] })

  it('is rejected, and the error names the command that removes the input', () => {
    expect(findProblems(readModel(bytes))).toEqual([
      'input "mean" is used by no operator, and has no batch; "tributary model pack" leaves it out',
    ])
  })

  it('is removed, while other unused inputs are kept', () => {
    const unused = modelBytes({ ...MLP, inputs: [x('batch', 3), input('mask', 'int64', 2)] })
    expect(readModel(removeUnusedInputs(bytes)).inputs.map(({ name }) => name)).toEqual(['x'])
    expect(removeUnusedInputs(unused)).toBe(unused)
  })
})
