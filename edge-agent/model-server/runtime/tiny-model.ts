// Recognizes models that compute one sample in about the time that it takes to pass it to another thread and back. The
// HTTP thread runs such requests itself, so their duration must be known in advance: it must not depend on input values.
import { fromBinary } from '@bufbuild/protobuf'
import { type GraphProto, ModelProtoSchema, type NodeProto } from 'onnx-buf'

import { ML_DOMAIN } from '#training/onnx/proto/node-proto.ts'

const MAX_TINY_NODES = 256
/** Includes the JavaScript around the model, which is not compiled yet. */
const MAX_TINY_MS = 0.5
const PROBES = 64

/** No value of an input can make these operators loop or enlarge their output. */
const BOUNDED_OPERATORS = new Set(
  `Abs Add And ArgMax AveragePool BatchNormalization Cast Clip Concat Constant Conv Div Dropout Elu Equal Erf Exp
  Flatten Gather Gelu Gemm GlobalAveragePool Greater GreaterOrEqual HardSigmoid HardSwish Identity IsNaN
  LayerNormalization LeakyRelu Less LessOrEqual Log LogSoftmax MatMul Max MaxPool Min Mul Neg Not Or Pow PRelu
  ReduceMax ReduceMean ReduceMin ReduceSum Relu Reshape Selu Shape Sigmoid Slice Softmax Softplus Split Sqrt Squeeze
  Sub Tanh Transpose Unsqueeze Where`.split(/\s+/),
)
/** With operands computed from an input's values, these could still arrange a large broadcast. */
const SHAPING_OPERATORS = new Set([
  'Reshape',
  'Slice',
  'Split',
  'Squeeze',
  'Unsqueeze',
  'ReduceMax',
  'ReduceMean',
  'ReduceMin',
  'ReduceSum',
])

/** Whether the model has few nodes, and does the same work for all inputs of one shape. */
export function hasFixedCost(model: Uint8Array): boolean {
  const { graph, functions } = fromBinary(ModelProtoSchema, model)
  if (!graph || functions.length > 0 || graph.node.length > MAX_TINY_NODES) return false
  return graph.node.every(isBounded) && hasFixedShapes(graph)
}

const isBounded = (node: NodeProto): boolean =>
  node.domain === '' ? BOUNDED_OPERATORS.has(node.opType) : isForest(node)

/** A value chooses the path through a tree, but a path visits no node twice if each child comes after its parent. */
function isForest({ opType, domain, attribute }: NodeProto): boolean {
  if (domain !== ML_DOMAIN || opType !== 'TreeEnsembleRegressor') return false
  const find = (name: string) => attribute.find((each) => each.name === name)
  const ids = find('nodes_nodeids')?.ints ?? []
  const modes = find('nodes_modes')?.strings ?? []
  const descends = (name: string): boolean =>
    find(name)?.ints.every((child, at) => child > (ids[at] ?? 0n) || modes[at]?.length === 'LEAF'.length) ===
    true
  return descends('nodes_truenodeids') && descends('nodes_falsenodeids')
}

function hasFixedShapes({ initializer, node }: GraphProto): boolean {
  const fixed = new Set(['', ...initializer.map(({ name }) => name)])
  const isFixed = (name: string) => fixed.has(name)
  for (const { opType, input, output } of node) {
    if (SHAPING_OPERATORS.has(opType) && !input.slice(1).every(isFixed)) return false
    if (opType === 'Shape' || input.every(isFixed)) for (const name of output) fixed.add(name)
  }
  return true
}

/** Judges by this thread's CPU time, which a busy node does not inflate. Its clock is too coarse for a single run. */
export async function isInstant(run: () => Promise<unknown>, readCpuMs = readThreadCpuMs): Promise<boolean> {
  const start = readCpuMs()
  for (let probe = 0; probe < PROBES; probe++) {
    await run()
    if (readCpuMs() - start > PROBES * MAX_TINY_MS) return false
  }
  return true
}

function readThreadCpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}
