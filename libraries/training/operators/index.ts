/* The registry of all trainable operators, keyed by ONNX name. */
import type { Node } from '../graph/graph.ts'
import { activation } from './elementwise/activation.ts'
import { arithmetic } from './elementwise/arithmetic.ts'
import { attention } from './products/attention.ts'
import { convolution } from './convolution/convolution.ts'
import { depth } from './shape/depth.ts'
import { dropout } from './dropout.ts'
import { einsum } from './products/einsum.ts'
import { forwardOnly } from './forward-only.ts'
import { gathers } from './shape/gather.ts'
import { groupNormalizations } from './normalization/group-norm.ts'
import { layerNormalizations } from './normalization/layer-norm.ts'
import { likelihoods } from './likelihood.ts'
import { logic } from './elementwise/logic.ts'
import { matrix } from './products/matrix.ts'
import { normalization } from './normalization/batch-norm.ts'
import type { Operator } from './common/operator.ts'
import { pads } from './shape/pad.ts'
import { pointwise } from './elementwise/math.ts'
import { pooling } from './convolution/pooling.ts'
import { findQuantization } from './quantization.ts'
import { randoms } from './random.ts'
import { rectifier } from './elementwise/rectifier.ts'
import { recurrent } from './recurrent/recurrent.ts'
import { reductions } from './reduction.ts'
import { repeat } from './shape/repeat.ts'
import { resizing } from './shape/resize.ts'
import { responseNormalization } from './normalization/local-response.ts'
import { scan } from './sequence.ts'
import { selection } from './elementwise/selection.ts'
import { shape } from './shape/shape.ts'
import { slices } from './shape/slice.ts'
import { smooth } from './elementwise/smooth.ts'
import { STABLE_OPERATORS } from './elementwise/stable.ts'

export const OPERATORS: ReadonlyMap<string, Operator> = new Map(
  Object.entries({
    ...activation,
    ...arithmetic,
    ...attention,
    ...convolution,
    ...depth,
    ...dropout,
    ...einsum,
    ...gathers,
    ...groupNormalizations,
    ...layerNormalizations,
    ...likelihoods,
    ...logic,
    ...matrix,
    ...normalization,
    ...pads,
    ...pointwise,
    ...pooling,
    ...randoms,
    ...rectifier,
    ...recurrent,
    ...reductions,
    ...repeat,
    ...resizing,
    ...responseNormalization,
    ...scan,
    ...selection,
    ...shape,
    ...slices,
    ...smooth,
  }),
)

export function findOperator(node: Node): Operator | undefined {
  if (node.forwardOnly) return findQuantization(node) ?? forwardOnly
  return OPERATORS.get(node.op) ?? STABLE_OPERATORS.get(node.op)
}

/** Operators without a gradient rule that exporters use in constant subgraphs, which are evaluated at compile time. */
export const FOLDABLE_OPERATORS: ReadonlySet<string> = new Set(
  (
    'BitwiseAnd BitwiseNot BitwiseOr BitwiseXor BitShift Compress Constant ConstantOfShape EyeLike Hardmax ' +
    'NonZero Range Shape Size Unique'
  ).split(' '),
)
