// Trainable models that mimic the output of common exporters. Inference-only models are in served-models.ts.
import { type ModelCase, readCorpusFile } from './cases.ts'
import { DataType, type Graph, encodeModel, floats, integers, node, value, weight } from './onnx.ts'
import { SERVED_MODELS } from './served-models.ts'

const DENSE: Graph = {
  inputs: [value('x', ['N', 4])],
  outputs: [value('y', ['N', 2])],
  nodes: [node('h = Gemm x w1 b1'), node('a = Relu h'), node('y = Gemm a w2 bias')],
  initializers: [weight('w1', 4, 3), weight('b1', 3), weight('w2', 3, 2), weight('bias', 2)],
}
const dense = (changes: Partial<Graph> = {}): Uint8Array => encodeModel({ ...DENSE, ...changes })
const withBatch = (batch: number): Uint8Array =>
  dense({ inputs: [value('x', [batch, 4])], outputs: [value('y', [batch, 2])] })
const LINEAR = [weight('w', 4, 2)]
const WITH_LOSS = dense({
  inputs: [value('x', ['N', 4]), value('target', ['N', 2])],
  outputs: [value('y', ['N', 2]), value('loss', ['N'])],
  nodes: [
    node('y = MatMul x w'),
    node('error = Sub y target'),
    node('squared = Mul error error'),
    node('loss = ReduceMean squared', { axes: [1], keepdims: 0 }),
  ],
  initializers: LINEAR,
})

export const MODELS: Readonly<Record<string, ModelCase>> = {
  dense: { onnx: dense(), training: { features: 4 } },
  described: {
    onnx: dense(),
    data: { columns: ['a', 'b', 'c', 'd'].map((name) => ({ name })), classes: ['free', 'jammed'] },
  },
  'opset-11': { onnx: dense({ opset: 11 }) },
  'opset-21': { onnx: dense({ opset: 21 }) },
  'fixed-batch-1': { onnx: withBatch(1), training: { features: 4 } },
  'fixed-batch-8': { onnx: withBatch(8), training: { features: 4, batchSize: 8 } },
  'dynbatch-fixed32': {
    onnx: readCorpusFile('dynbatch-fixed32.onnx'),
    batch: 32,
    training: { features: 4, batchSize: 32 },
  },
  'reshape-to-batch-1': {
    onnx: dense({
      nodes: [node('flat = Reshape x shape'), node('y = MatMul flat w')],
      initializers: [...LINEAR, integers('shape', 1, 4)],
    }),
    batch: 1,
    training: { features: 4, batchSize: 1 },
  },
  'lstm-state-inputs': {
    onnx: readCorpusFile('lstm-state-inputs.onnx'),
    training: { features: 26, targets: 3, batchSize: 1 },
  },
  'gru-state-input': {
    onnx: encodeModel({
      inputs: [value('x', ['N', 3, 2]), value('h0', [1, 'N', 2])],
      outputs: [value('y', ['N', 2])],
      nodes: [
        node('steps = Transpose x', { perm: [1, 0, 2] }),
        node('_ last = GRU steps w r _ _ h0', { hidden_size: 2 }),
        node('y = Squeeze last axes'),
      ],
      initializers: [weight('w', 1, 6, 2), weight('r', 1, 6, 2), integers('axes', 0)],
    }),
    training: { features: 8, targets: 2 },
  },
  'weights-listed-as-inputs': {
    onnx: dense({
      inputs: [value('x', ['N', 4]), value('w', [4, 2])],
      nodes: [node('y = MatMul x w')],
      initializers: LINEAR,
    }),
  },
  'unused-input': { onnx: dense({ inputs: [value('x', ['N', 4]), value('spare', ['N', 1])] }) },
  'scores-and-class': {
    onnx: dense({
      outputs: [value('y', ['N', 2]), value('class', ['N'], DataType.INT64)],
      nodes: [node('y = MatMul x w'), node('class = ArgMax y', { axis: 1, keepdims: 0 })],
      initializers: LINEAR,
    }),
    training: { features: 4, output: 'y' },
  },
  'ends-in-softmax': {
    onnx: dense({ nodes: [node('z = MatMul x w'), node('y = Softmax z')], initializers: LINEAR }),
    training: { features: 4 },
  },
  'one-number-a-sample': {
    onnx: dense({
      outputs: [value('y', ['N'])],
      nodes: [node('y = MatMul x w')],
      initializers: [weight('w', 4)],
    }),
    training: { features: 4, targets: 1 },
  },
  convolution: {
    onnx: dense({
      inputs: [value('x', ['N', 1, 3, 3])],
      nodes: [
        node('c = Conv x kernel'),
        node('n = BatchNormalization c scale shift mean variance'),
        node('flat = Flatten n'),
        node('y = MatMul flat w'),
      ],
      initializers: [
        weight('kernel', 1, 1, 2, 2),
        ...LINEAR,
        floats('scale', 1),
        floats('shift', 0),
        floats('mean', 0.1),
        floats('variance', 0.9),
      ],
    }),
    training: { features: 9 },
  },
  tokens: {
    onnx: dense({
      inputs: [value('x', ['N', 3], DataType.INT64)],
      nodes: [node('e = Gather table x'), node('y = ReduceMean e', { axes: [1], keepdims: 0 })],
      initializers: [weight('table', 8, 2)],
    }),
  },
  'output-named-loss': { onnx: WITH_LOSS, training: { features: 6, targets: 1, output: 'loss' } },
  'described-with-loss': {
    onnx: WITH_LOSS,
    data: { columns: ['a', 'b', 'c', 'd'].map((name) => ({ name })), classes: ['free', 'jammed'] },
    training: { features: 6, output: 'y' },
  },
  'prediction-named-loss': {
    onnx: dense({
      outputs: [value('loss', ['N', 2])],
      nodes: [node('loss = MatMul x w')],
      initializers: LINEAR,
    }),
    training: { features: 4, targets: 2 },
  },
  'one-column-for-four-values': { onnx: dense(), data: { columns: [{ name: 'a' }] } },
  ...SERVED_MODELS,
}
