/* Arithmetic, comparisons, activations and reductions. */
import { float, int } from '../../graph/graph.ts'
import { type Context, text, type Translate, type Translations } from './context.ts'

/** Operators whose ONNX counterpart takes the same inputs and needs no attribute. */
const SAME = {
  ADD: 'Add',
  SUB: 'Sub',
  MUL: 'Mul',
  DIV: 'Div',
  POW: 'Pow',
  MAXIMUM: 'Max',
  MINIMUM: 'Min',
  ADD_N: 'Sum',
  ABS: 'Abs',
  NEG: 'Neg',
  EXP: 'Exp',
  LOG: 'Log',
  SQRT: 'Sqrt',
  SIN: 'Sin',
  COS: 'Cos',
  FLOOR: 'Floor',
  RELU: 'Relu',
  ELU: 'Elu',
  PRELU: 'PRelu',
  LOGISTIC: 'Sigmoid',
  TANH: 'Tanh',
  HARD_SWISH: 'HardSwish',
  EQUAL: 'Equal',
  LESS: 'Less',
  LESS_EQUAL: 'LessOrEqual',
  GREATER: 'Greater',
  GREATER_EQUAL: 'GreaterOrEqual',
  LOGICAL_AND: 'And',
  LOGICAL_OR: 'Or',
  LOGICAL_NOT: 'Not',
  LOG_SOFTMAX: 'LogSoftmax',
  QUANTIZE: 'Identity',
  DEQUANTIZE: 'Identity',
}
/** TensorFlow Lite's lower bound on the norm. */
const MIN_NORM = 1e-6

function clip(c: Context, value: string, low: number, high: number): string {
  return c.add('Clip', [value, c.scalar(low), c.scalar(high)])
}

export function applyFusedActivation(c: Context, value: string): string {
  const code = c.option('activation')
  if (code === 0) return value
  if (code === 1) return c.add('Relu', [value])
  if (code === 2) return clip(c, value, -1, 1)
  if (code === 3) return clip(c, value, 0, 6)
  return c.fail(`its fused activation ${code} is not supported`)
}

function square(c: Context, value: string): string {
  return c.add('Mul', [value, value])
}

function reduce(c: Context, op: string, value: string): string {
  const attributes = { keepdims: int(Math.sign(c.option('keepDims'))) }
  const rank = c.tensor(0).shape.length
  const axes = [...new Set(c.integers(1).map((axis) => (axis < 0 ? axis + rank : axis)))]
  return axes.length === 0 ? value : c.add(op, [value, c.list(axes)], attributes)
}

const reduction =
  (op: string): Translate =>
  (c) =>
    reduce(c, op, c.input(0))

const logicalReduction =
  (op: string): Translate =>
  (c) =>
    c.cast(reduce(c, op, c.cast(c.input(0), 'int32')), 'bool')

/** ONNX Runtime selects no booleans. */
function select(c: Context): string {
  if (c.output.type !== 'bool') return c.add('Where', c.inputs())
  return c.cast(
    c.add('Where', [c.input(0), c.cast(c.input(1), 'int32'), c.cast(c.input(2), 'int32')]),
    'bool',
  )
}

function floorDivide(c: Context): string {
  if (c.output.type === 'float32') return c.add('Floor', [c.add('Div', c.inputs())])
  return c.add('Div', [c.add('Sub', [c.input(0), c.add('Mod', c.inputs())]), c.input(1)])
}

export const elementwise: Translations = {
  ...Object.fromEntries(
    Object.entries(SAME).map(([name, op]) => [name, (c: Context) => c.add(op, c.inputs())]),
  ),
  NOT_EQUAL: (c) => c.add('Not', [c.add('Equal', c.inputs())]),
  SELECT_V2: select,
  SELECT: (c) =>
    [0, c.output.shape.length].includes(c.tensor(0).shape.length)
      ? select(c)
      : c.fail('its condition selects whole rows; use tf.where, which broadcasts'),
  CAST: (c) => c.cast(c.input(0), c.output.type),
  SQUARE: (c) => square(c, c.input(0)),
  SQUARED_DIFFERENCE: (c) => square(c, c.add('Sub', c.inputs())),
  RSQRT: (c) => c.add('Reciprocal', [c.add('Sqrt', [c.input(0)])]),
  FLOOR_DIV: floorDivide,
  FLOOR_MOD: (c) =>
    c.output.type === 'float32'
      ? c.add('Sub', [c.input(0), c.add('Mul', [floorDivide(c), c.input(1)])])
      : c.add('Mod', c.inputs()),
  RELU6: (c) => clip(c, c.input(0), 0, 6),
  RELU_0_TO_1: (c) => clip(c, c.input(0), 0, 1),
  RELU_N1_TO_1: (c) => clip(c, c.input(0), -1, 1),
  LEAKY_RELU: (c) => c.add('LeakyRelu', [c.input(0)], { alpha: float(c.option('alpha')) }),
  GELU: (c) => c.add('Gelu', [c.input(0)], { approximate: text(c.option('approximate') ? 'tanh' : 'none') }),
  SOFTMAX: (c) => {
    const beta = c.option('beta')
    const logits = beta === 1 ? c.input(0) : c.add('Mul', [c.input(0), c.scalar(beta)])
    return c.add('Softmax', [logits], { axis: int(-1) })
  },
  L2_NORMALIZATION: (c) => {
    const sum = c.add('ReduceSum', [square(c, c.input(0)), c.list([-1])])
    // Bounding the square keeps the gradient of the root finite.
    return c.add('Div', [c.input(0), c.add('Sqrt', [c.add('Max', [sum, c.scalar(MIN_NORM ** 2)])])])
  },
  MEAN: reduction('ReduceMean'),
  SUM: reduction('ReduceSum'),
  REDUCE_MAX: reduction('ReduceMax'),
  REDUCE_MIN: reduction('ReduceMin'),
  REDUCE_PROD: reduction('ReduceProd'),
  REDUCE_ANY: logicalReduction('ReduceMax'),
  REDUCE_ALL: logicalReduction('ReduceMin'),
  ARG_MAX: (c) => {
    const attributes = { axis: int(c.integers(1)[0] ?? 0), keepdims: int(0) }
    return c.cast(c.add('ArgMax', [c.input(0)], attributes), c.output.type)
  },
}
