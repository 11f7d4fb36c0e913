/* Builds one error message per untrainable operator type. Each message gives a location and a remedy. */
import { andMore } from '#util/text/shorten.ts'
import { ModelError } from '../../errors.ts'
import { describeNode, type Graph, type Node } from '../../graph/graph.ts'
import { hasLinearForm } from '../../onnx/transforms/linear-operators.ts'

const QUANTIZED = 'train the model before it is quantized'
const SIZE_OF_DATA = 'its output size depends on the data: multiply by a mask of 0 and 1 instead'
const LISTS = 'it works on lists of tensors: stack or concatenate them instead'
const SPECTRUM = 'compute spectra outside the model and pass them as inputs'
const NO_GRADIENTS = 'it is not trained by gradients: use a neural network or a linear model instead'
const TREES =
  'trees are not trained by gradients: set trainer.type: Trees to grow new ones, or task.type: Evaluation to score these'
const BOXES = 'it is post-processing: train the output before it'

const ADVICE: Readonly<Record<string, string>> = {
  Loop:
    'only loops with a static iteration count can be trained; write EmbeddingBag as an Embedding and a mean over its ' +
    'rows, and other layers without a loop',
  Scan: 'write the layer without a loop, or as LSTM, GRU or RNN',
  If:
    'the condition must not depend on the data; if it depends only on shapes, "tributary model pack" inlines the ' +
    'selected branch',
  Erfc: 'use the tanh form of GELU (approximate=True)',
  NonZero: SIZE_OF_DATA,
  Compress: SIZE_OF_DATA,
  Unique: SIZE_OF_DATA,
  NonMaxSuppression: BOXES,
  RoiAlign: BOXES,
  SplitToSequence: LISTS,
  SequenceAt: LISTS,
  SequenceConstruct: LISTS,
  SequenceInsert: LISTS,
  ConcatFromSequence: LISTS,
  STFT: SPECTRUM,
  DFT: SPECTRUM,
  MelWeightMatrix: SPECTRUM,
  QuantizeLinear: QUANTIZED,
  DequantizeLinear: QUANTIZED,
  DynamicQuantizeLinear: QUANTIZED,
  MatMulInteger: QUANTIZED,
  ConvInteger: QUANTIZED,
  QLinearConv: QUANTIZED,
  QLinearMatMul: QUANTIZED,
  'ai.onnx.ml.TreeEnsembleClassifier': TREES,
  'ai.onnx.ml.TreeEnsembleRegressor': TREES,
  'ai.onnx.ml.TreeEnsemble': TREES,
  'ai.onnx.ml.ZipMap': 'it returns maps instead of a tensor: export the classifier with zipmap=False',
  'ai.onnx.ml.SVMClassifier': NO_GRADIENTS,
  'ai.onnx.ml.SVMRegressor': NO_GRADIENTS,
  TfIdfVectorizer: 'convert text to numbers outside the model',
  StringNormalizer: 'convert text to numbers outside the model',
}

const DEFAULT_ADVICE =
  'remove it from the trained output, or replace it with operators listed in libraries/training/README.md'

/** Compiled graphs have static shapes, and a seed determines all their random numbers. */
const NEVER_FORWARD: ReadonlySet<string> = new Set(
  'Compress ConstantOfShape Multinomial NonMaxSuppression NonZero Range Unique'.split(' '),
)

/** Whether a compiled graph can contain the node unchanged, if it needs no gradient. */
export function canRunForward({ op, problem }: Pick<Node, 'op' | 'problem'>): boolean {
  // These operators differ between training and evaluation.
  if (op === 'Dropout' || op === 'BatchNormalization') return false
  return problem === undefined && !NEVER_FORWARD.has(op) && !/Sequence|Optional|String|ZipMap/.test(op)
}

/** @param nodes the nodes that need a gradient but have no gradient rule */
export function describeNoGradient(nodes: readonly Node[]): string[] {
  return [...groupByOperator(nodes)].map(([op, [first, ...others]]) => {
    return `operator without a gradient: ${first ? describeNode(first) : op}${andMore(others.length)}; ${getAdvice(op, first)}`
  })
}

function getAdvice(op: string, node: Node | undefined): string {
  if (node && hasLinearForm(node))
    return '"tributary model pack" writes linear models and scalers in operators that have one'
  return ADVICE[op] ?? DEFAULT_ADVICE
}

/** Formats the problems that the ONNX reader recorded on nodes. */
export function describeUnreadable(nodes: readonly Node[]): string[] {
  const wrong = nodes.filter(({ problem }) => problem !== undefined)
  return [...groupByOperator(wrong)].map(([op, [first, ...others]]) => {
    const advice = ADVICE[op] === undefined ? '' : `; ${ADVICE[op]}`
    return `${first ? describeNode(first) : op}${andMore(others.length)}: ${first?.problem ?? ''}${advice}`
  })
}

export function assertReadable({ nodes }: Pick<Graph, 'nodes'>): void {
  const problems = describeUnreadable(nodes)
  if (problems.length > 0) throw new ModelError(problems.slice(0, 20).join('. '))
}

function groupByOperator(nodes: readonly Node[]): Map<string, Node[]> {
  return Map.groupBy(nodes, ({ op }) => op)
}
