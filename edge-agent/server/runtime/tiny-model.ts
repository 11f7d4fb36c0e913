// Recognizes models that compute one sample in less time than it takes to pass it to another thread and back. The
// HTTP thread runs such requests itself, so their duration must be known in advance: it must not depend on input values.
import { fromBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'

const MAX_TINY_NODES = 256
const MAX_TINY_MS = 0.2
const PROBES = 8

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
  const fixed = new Set(['', ...graph.initializer.map(({ name }) => name)])
  for (const { opType, domain, input, output } of graph.node) {
    if (domain !== '' || !BOUNDED_OPERATORS.has(opType)) return false
    if (SHAPING_OPERATORS.has(opType) && !input.slice(1).every((name) => fixed.has(name))) return false
    if (opType === 'Shape' || input.every((name) => fixed.has(name)))
      for (const name of output) fixed.add(name)
  }
  return true
}

/** Judges by the fastest of a few runs, because the first is cold and any may be preempted. */
export async function isInstant(run: () => Promise<unknown>): Promise<boolean> {
  for (let probe = 0; probe < PROBES; probe++) {
    const start = performance.now()
    await run()
    const elapsedMs = performance.now() - start
    if (elapsedMs <= MAX_TINY_MS) return true
    if (elapsedMs > 500 * MAX_TINY_MS) break
  }
  return false
}
