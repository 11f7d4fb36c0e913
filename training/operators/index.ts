/* The registry of all trainable operators, keyed by ONNX name. */
import { activation } from './activation.ts'
import { arithmetic } from './arithmetic.ts'
import { attention } from './attention.ts'
import { convolution } from './convolution.ts'
import { depth } from './depth.ts'
import { dropout } from './dropout.ts'
import { einsum } from './einsum.ts'
import { gathers } from './gather.ts'
import { groupNormalizations } from './group-normalization.ts'
import { layerNormalizations } from './layer-normalization.ts'
import { logic } from './logic.ts'
import { matrix } from './matrix.ts'
import { normalization } from './normalization.ts'
import type { Operator } from './operator.ts'
import { pads } from './pad.ts'
import { pointwise } from './pointwise.ts'
import { pooling } from './pooling.ts'
import { randoms } from './random.ts'
import { rectifier } from './rectifier.ts'
import { recurrent } from './recurrent.ts'
import { reductions } from './reduction.ts'
import { repeat } from './repeat.ts'
import { resizing } from './resize.ts'
import { responseNormalization } from './response-normalization.ts'
import { scan } from './scan.ts'
import { selection } from './selection.ts'
import { shape } from './shape.ts'
import { slices } from './slice.ts'
import { smooth } from './smooth.ts'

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

/**
 * Additional operators that are allowed in constant subgraphs, such as an exporter's shape arithmetic. They are
 * evaluated once at compile time. All are deterministic.
 */
export const FOLDABLE_OPERATORS: ReadonlySet<string> = new Set(
  (
    'BitwiseAnd BitwiseNot BitwiseOr BitwiseXor BitShift Compress Constant ConstantOfShape EyeLike Hardmax ' +
    'NonZero Range Shape Size Unique'
  ).split(' '),
)
