import { describe, expect, it } from 'vitest'

import { type CompiledModel, compileTraining } from '../compile.ts'
import { ModelError } from '../../errors.ts'
import { assertTrainable } from '../trainability.ts'
import { type Attributes, int, int64Tensor, ints, type Node, type TensorValue } from '../../graph/graph.ts'
import { readModel } from '../../onnx/read.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { filled, modelBytes, type ModelParts, node, someNumbers, weight, x } from '../../testdata/models.ts'

/** x [batch, steps · 2] → one of LSTM, GRU and RNN with 3 units → its last state → y [batch, 3] */
function model(
  op: string,
  steps: number,
  how: { attributes?: Attributes; inputs?: Inputs } = {},
): ModelParts {
  const gates = { LSTM: 4, GRU: 3, RNN: 1 }[op] ?? 1
  const names = ['sequence', 'w', 'r', 'b', ...Object.keys(how.inputs ?? {})]
  const recurrent: Node = {
    op,
    name: 'cell',
    inputs: names.map((name) => (name.startsWith('absent') ? '' : name)),
    outputs: ['', 'last'],
    attributes: { hidden_size: int(3), ...how.attributes },
  }
  const present = Object.entries(how.inputs ?? {}).filter(([name]) => !name.startsWith('absent'))
  return {
    inputs: [x('batch', steps, 2)],
    nodes: [
      node('Transpose', ['x'], 'sequence', { perm: { kind: 'ints', value: [1, 0, 2] } }),
      recurrent,
      node('Reshape', ['last', 'shape'], 'y'),
    ],
    initializers: {
      w: weight(1, gates * 3, 2),
      r: weight(1, gates * 3, 3),
      b: weight(1, gates * 6),
      shape: { type: 'int64', shape: [2], data: BigInt64Array.of(-1n, 3n) },
      ...Object.fromEntries(present),
    },
  }
}

type Inputs = Record<string, TensorValue>

const lengths = (...values: number[]): TensorValue => {
  return { type: 'int32', shape: [values.length], data: Int32Array.from(values) }
}

const CONFIGURATION = {
  loss: { type: 'MeanSquaredError' },
  optimizer: { type: 'SGD' },
  batchSize: 2,
} as const

describe('unsupported recurrent layers', () => {
  const strings = (...value: string[]) => ({ kind: 'strings', value }) as const
  const rejected: { name: string; op: string; attributes?: Attributes; inputs?: Inputs; want: RegExp }[] = [
    {
      name: 'with peepholes',
      op: 'LSTM',
      inputs: { absent4: lengths(), absent5: lengths(), absent6: lengths(), p: weight(1, 9) },
      want: /LSTM "cell" .*: it has peepholes \(input P\); only cells without are supported/,
    },
    {
      name: 'with the clip attribute',
      op: 'GRU',
      attributes: { clip: { kind: 'float', value: 3 } },
      want: /it has clip; it must be absent/,
    },
    {
      name: 'with batch-first layout',
      op: 'RNN',
      attributes: { layout: int(1) },
      want: /its layout is 1, .* export with the time first/,
    },
    {
      name: 'with coupled gates',
      op: 'LSTM',
      attributes: { input_forget: int(1) },
      want: /its input_forget is 1; only 0 is supported/,
    },
    {
      name: 'with non-default activations',
      op: 'RNN',
      attributes: { activations: strings('Relu') },
      want: /its activations are Relu; supported are tanh/,
    },
  ]
  it.each(rejected)(
    'rejects an unsupported layer: $name',
    async ({ op, attributes = {}, inputs = {}, want }) => {
      const rejection = assertTrainable(readModel(modelBytes(model(op, 4, { attributes, inputs }))))
      await expect(rejection).rejects.toThrow(ModelError)
      await expect(rejection).rejects.toThrow(want)
    },
  )

  it('rejects sequence lengths shorter than the input', async () => {
    const bytes = modelBytes(model('GRU', 4, { inputs: { lengths: lengths(4, 3) } }))
    const rejection = compileTraining(readModel(bytes), CONFIGURATION)
    await expect(rejection).rejects.toThrow(
      'GRU "cell" (output "last"): its sequence_lens are not all 4; only sequences as long as the input are supported',
    )
  })
})

describe('recurrent layers', () => {
  it.each(['LSTM', 'GRU', 'RNN'])('accepts %s with its default activations listed explicitly', async (op) => {
    const usual = { LSTM: ['Sigmoid', 'Tanh', 'Tanh'], GRU: ['Sigmoid', 'Tanh'], RNN: ['Tanh'] }[op] ?? []
    const attributes = { activations: { kind: 'strings', value: usual } } as const
    await assertTrainable(readModel(modelBytes(model(op, 4, { attributes }))))
  })

  it('trains W, R and B but not the initial state', async () => {
    const inputs = { absent4: lengths(), h: weight(1, 2, 3) }
    const { manifest } = await compileTraining(
      readModel(modelBytes(model('GRU', 4, { inputs }))),
      CONFIGURATION,
    )
    expect(manifest.parameters.map(({ name, trainable }) => ({ name, trainable }))).toEqual([
      { name: 'w', trainable: true },
      { name: 'r', trainable: true },
      { name: 'b', trainable: true },
    ])
  })

  it.each(['LSTM', 'GRU', 'RNN'])(
    'compiles %s to a graph whose size does not grow with sequence length',
    async (op) => {
      const graphSize = async (steps: number): Promise<number> => {
        const compiled = await compileTraining(readModel(modelBytes(model(op, steps))), CONFIGURATION)
        return compiled.trainingStep.length
      }
      const hundred = await graphSize(100)
      const thousand = await graphSize(1000)
      expect(Math.abs(thousand - hundred)).toBeLessThan(500)
      expect(hundred).toBeLessThan(30_000)
    },
  )
})

describe('a recurrent layer exported with a fixed batch size', () => {
  const states = (rows: number, value: number): TensorValue => filled(value, 1, rows, 3)
  /** Includes a Reshape of all time steps, like the one that PyTorch's exporter emits. */
  const parts = (shape: (number | string)[], rows: number): ModelParts => {
    const { nodes, initializers, ...more } = model('GRU', 4, {
      inputs: { absent4: lengths(), state: states(rows, 0.5) },
    })
    const [first, cell] = nodes
    return {
      ...more,
      inputs: [x(...shape)],
      nodes: [
        first!,
        { ...cell!, outputs: ['steps'] },
        node('Transpose', ['steps'], 'turned', { perm: ints([0, 2, 1, 3]) }),
        node('Reshape', ['turned', 'target'], 'rows', { allowzero: int(0) }),
        node('ReduceMean', ['rows'], 'y', { axes: ints([0]), keepdims: int(0) }),
      ],
      initializers: { ...initializers, target: int64Tensor([4, rows, 3]) },
    }
  }

  it('trains with another batch size if all samples share the initial state', async () => {
    const fixed = await compileTraining(readModel(modelBytes(parts([5, 4, 2], 5))), CONFIGURATION)
    const plain = await compileTraining(readModel(modelBytes(parts(['batch', 4, 2], 2))), CONFIGURATION)
    expect(fixed.manifest).toEqual(plain.manifest)
    expect(await firstLoss(fixed)).toBe(await firstLoss(plain))
  })

  it('rejects another batch size if samples have different initial states', async () => {
    const given = parts([5, 4, 2], 5)
    const bytes = modelBytes({ ...given, initializers: { ...given.initializers, state: weight(1, 5, 3) } })
    await expect(compileTraining(readModel(bytes), CONFIGURATION)).rejects.toThrow(
      /set batchSize to 5, .* GRU "cell" .*: the constant initial state differs between the 5 samples of the batch; make the state an input$/,
    )
  })
})

async function firstLoss(compiled: CompiledModel): Promise<number | undefined> {
  const trainer = await LocalTrainer.load(compiled)
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  const samples = { x: Float32Array.from(someNumbers(16)), y: new Float32Array(6), count: 2 }
  const { metrics } = await trainer.evaluate({ parameters, samples })
  await trainer.close()
  return metrics.loss
}
