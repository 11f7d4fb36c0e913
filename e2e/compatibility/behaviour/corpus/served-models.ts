// Inference-only models. They must be accepted for serving even if they cannot be trained.
import { type ModelCase, readCorpusFile } from './cases.ts'
import { DataType, type Graph, encodeModel, floats, integers, mlNode, node, value, weight } from './onnx.ts'

/** Builds a model that computes a linear layer `z` from `x`, followed by the given nodes. */
function afterLinear({ nodes = [], initializers = [], ...changes }: Partial<Graph>): ModelCase {
  return {
    onnx: encodeModel({
      inputs: [value('x', ['N', 4])],
      outputs: [value('y', ['N', 2])],
      nodes: [node('z = MatMul x w'), ...nodes],
      initializers: [weight('w', 4, 2), ...initializers],
      ...changes,
    }),
  }
}

function withInputType(type: DataType): ModelCase {
  return {
    onnx: encodeModel({
      inputs: [value('x', ['N', 4], type)],
      outputs: [value('y', ['N', 2])],
      nodes: [node('f = Cast x', { to: DataType.FLOAT }), node('y = MatMul f w')],
      initializers: [weight('w', 4, 2)],
    }),
  }
}

/** One tree that splits the first input at 1 and sends a missing value left. Its outputs are the same on every CPU. */
export const TREE: Graph = {
  inputs: [value('x', ['N', 4])],
  outputs: [value('label', ['N'], DataType.INT64), value('probabilities', ['N', 3])],
  nodes: [
    mlNode(
      'label probabilities = TreeEnsembleClassifier x',
      {
        nodes_treeids: [0, 0, 0],
        nodes_nodeids: [0, 1, 2],
        nodes_featureids: [0, 0, 0],
        nodes_truenodeids: [1, 0, 0],
        nodes_falsenodeids: [2, 0, 0],
        nodes_missing_value_tracks_true: [1, 0, 0],
        class_treeids: [0, 0, 0, 0, 0, 0],
        class_nodeids: [1, 1, 1, 2, 2, 2],
        class_ids: [0, 1, 2, 0, 1, 2],
        classlabels_int64s: [0, 1, 2],
      },
      {
        nodes_modes: ['BRANCH_LT', 'LEAF', 'LEAF'],
        nodes_values: Float32Array.of(1, 0, 0),
        class_weights: Float32Array.of(0.5, 0.25, 0.25, 0.125, 0.125, 0.75),
      },
    ),
  ],
}

export const SERVED_MODELS: Readonly<Record<string, ModelCase>> = {
  'argmax-only': { onnx: readCorpusFile('argmax-only.onnx') },
  'score-of-batch': { onnx: readCorpusFile('score-of-batch.onnx') },
  'int32-output': afterLinear({
    outputs: [value('y', ['N', 2], DataType.INT32)],
    nodes: [node('y = Cast z', { to: DataType.INT32 })],
  }),
  'boolean-output': afterLinear({
    outputs: [value('y', ['N', 2], DataType.BOOL)],
    nodes: [node('y = Greater z limit')],
    initializers: [floats('limit', 0.01)],
  }),
  'top-k': afterLinear({
    outputs: [value('y', ['N', 1]), value('index', ['N', 1], DataType.INT64)],
    nodes: [node('y index = TopK z k')],
    initializers: [integers('k', 1)],
  }),
  'sign-output': afterLinear({ nodes: [node('y = Sign z')] }),
  'mean-over-batch': afterLinear({
    outputs: [value('y', [2])],
    nodes: [node('y = ReduceMean z', { axes: [0], keepdims: 0 })],
  }),
  'batch-last-output': afterLinear({ outputs: [value('y', [2, 'N'])], nodes: [node('y = Transpose z')] }),
  'flattened-output': afterLinear({
    outputs: [value('y', ['M'])],
    nodes: [node('y = Reshape z shape')],
    initializers: [integers('shape', -1)],
  }),
  'pairwise-scores': afterLinear({
    outputs: [value('y', ['N', 'N'])],
    nodes: [node('t = Transpose z'), node('y = MatMul z t')],
  }),
  'two-inputs': afterLinear({
    inputs: [value('x', ['N', 4]), value('offset', ['N', 2])],
    nodes: [node('y = Add z offset')],
  }),
  'no-batch': afterLinear({
    inputs: [value('x', [4])],
    outputs: [value('y', [2])],
    nodes: [node('y = Relu z')],
  }),
  'varying-length': afterLinear({
    inputs: [value('x', ['N', 'T', 4])],
    nodes: [node('y = ReduceMean z', { axes: [1], keepdims: 0 })],
  }),
  'no-weights': {
    onnx: encodeModel({
      inputs: [value('x', ['N', 4])],
      outputs: [value('y', ['N', 4])],
      nodes: [node('y = Relu x')],
    }),
  },
  'uint8-input': withInputType(DataType.UINT8),
  'double-input': withInputType(DataType.DOUBLE),
  'tree-ensemble': { onnx: encodeModel(TREE) },
  // An agent tests a new model with zeros. This encoder fails on them, as scikit-learn's does on an unknown category.
  'one-hot-encoder': {
    onnx: encodeModel({
      inputs: [value('x', ['N'])],
      outputs: [value('y', ['N', 2])],
      nodes: [
        node('code = Add x x'),
        mlNode('hot = OneHotEncoder code', { cats_int64s: [-5, 1, 7], zeros: 0 }),
        node('y = MatMul hot w'),
      ],
      initializers: [weight('w', 3, 2)],
    }),
  },
  'unknown-operator': afterLinear({ nodes: [node('y = NoSuchOperator z')] }),
  'not-onnx': { onnx: Buffer.from('not a model') },
}
