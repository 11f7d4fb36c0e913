import { describe, expect, it, onTestFinished, vi } from 'vitest'

import { compileTraining } from './compile.ts'
import { checkTrainability } from './trainability.ts'
import { int, int64Tensor, ints } from '../graph/graph.ts'
import { InferenceSession } from '../onnx/onnx-runtime.ts'
import { readModel } from '../onnx/read.ts'
import { LocalTrainer } from '../runtime/local-trainer.ts'
import { modelBytes, type ModelParts, node, someNumbers, weight, x } from '../testdata/models.ts'

const SETTINGS = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' } } as const

const CASES: { name: string; size: number; width: number; parts: ModelParts }[] = [
  {
    name: 'a dynamic batch that a Reshape fixes',
    size: 32,
    width: 4,
    parts: {
      inputs: [x('N', 2, 2)],
      nodes: [node('Reshape', ['x', 'shape'], 'r'), node('MatMul', ['r', 'w'], 'y')],
      initializers: { shape: int64Tensor([32, 4]), w: weight(4, 3) },
    },
  },
  {
    name: 'a constant with a row for each sample',
    size: 8,
    width: 3,
    parts: { nodes: [node('Add', ['x', 'w'], 'y')], initializers: { w: weight(8, 3) } },
  },
  {
    name: 'an LSTM whose initial states are inputs',
    size: 1,
    width: 26,
    parts: {
      inputs: [x(1, 5, 4), { ...x(1, 1, 3), name: 'h0' }, { ...x(1, 1, 3), name: 'c0' }],
      nodes: [
        node('Transpose', ['x'], 't', { perm: ints([1, 0, 2]) }),
        {
          ...node('LSTM', ['t', 'w', 'r', '', '', 'h0', 'c0'], 'all', { hidden_size: int(3) }),
          outputs: ['all', 'last'],
        },
        node('Squeeze', ['last', 'zero'], 'y'),
      ],
      initializers: { w: weight(1, 12, 4), r: weight(1, 12, 3), zero: int64Tensor([0]) },
    },
  },
]

describe.each(CASES)('a model with $name', ({ size, width, parts }) => {
  const model = readModel(modelBytes(parts))

  it(`trains and evaluates with batchSize ${size}`, async () => {
    const compiled = await compileTraining(model, { ...SETTINGS, batchSize: size })
    const count = 2 * size
    const samples = {
      x: Float32Array.from(someNumbers(count * width)),
      y: new Float32Array(count * 3),
      count,
    }
    const parameters = new Float32Array(compiled.initialParameters.buffer)
    const trainer = await LocalTrainer.load(compiled)
    const before = await trainer.evaluate({ parameters, samples })
    const trained = await trainer.trainEpochs({ parameters, samples, epochs: 3, learningRate: 0.1, seed: 1 })
    const after = await trainer.evaluate({ parameters: trained.parameters, samples })
    await trainer.close()
    expect(after.metrics.loss).toBeLessThan(before.metrics.loss ?? 0)
  })

  it.each(['batchSize', 'evaluationBatchSize'])(
    'is rejected if %s is wrong, and the error suggests a batch size that works',
    async (field) => {
      await expect(compileTraining(model, { ...SETTINGS, batchSize: size, [field]: 16 })).rejects.toThrow(
        new RegExp(`^${field} is 16, .*: set ${field} to ${size}, `),
      )
    },
  )

  it('reports no problems when inspected', async () => {
    expect((await checkTrainability(model)).problems).toEqual([])
  })
})

describe('a batch of many values', () => {
  const WIDTH = 4096
  const batchSize = 4096
  const compile = async (
    first: ModelParts['nodes'],
    initializers: ModelParts['initializers'] = {},
    size = 256,
  ) => {
    const nodes = [...first, node('MatMul', ['h', 'w'], 'y')]
    const parts = { inputs: [x('N', WIDTH)], nodes, initializers: { ...initializers, w: weight(WIDTH, 1) } }
    return await compileTraining(readModel(modelBytes(parts)), { ...SETTINGS, batchSize: size })
  }

  it('is never run by the compiler, even if constants must be computed', async () => {
    const run = vi.spyOn((InferenceSession as unknown as { prototype: InferenceSession }).prototype, 'run')
    onTestFinished(() => run.mockRestore())
    const nodes = [
      node('Cast', ['two'], 'divisor', { to: int(1) }),
      node('Div', ['x', 'divisor'], 'scaled'),
      node('Relu', ['scaled'], 'h'),
    ]
    const { manifest } = await compile(nodes, { two: int64Tensor([2]) }, batchSize)
    const fed = run.mock.calls.flatMap(([feeds]) => Object.values(feeds))
    const rows = fed.filter(({ dims }) => dims[1] === WIDTH).map(({ dims }) => dims[0])
    expect([manifest.batchSize, new Set(rows)]).toEqual([batchSize, new Set([2, 3])])
  })

  it('still gets the warning about rows that depend on each other', async () => {
    const nodes = [node('ReduceMean', ['x'], 'mean', { axes: ints([0]) }), node('Sub', ['x', 'mean'], 'h')]
    expect((await compile(nodes)).warnings.join()).toContain('depends on the other rows')
  })

  it.each([2, 3])('is still rejected if the model runs only with %i rows', async (rows) => {
    const compiling = compile([node('Reshape', ['x', 'shape'], 'h')], { shape: int64Tensor([rows, WIDTH]) })
    await expect(compiling).rejects.toThrow(`set batchSize to ${rows}`)
  })
})
