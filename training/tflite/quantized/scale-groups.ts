/*
 * Finds the scales that a trained form may change, following TensorFlow Lite's 8-bit quantization specification.
 * Operators that only move or select values need one scale for all their operands. Softmax and similar operators have a
 * prescribed output scale. The model's inputs and outputs keep theirs, because firmware has them compiled in.
 */
import { type Encoding, readGrid } from '../file/encoding.ts'
import { listTensors, type Operator, type Tensor } from '../file/model.ts'
import { LAYERS } from '../weights.ts'
import { fillsRelu6, type QuantizedSource } from './source.ts'

export type Scaled = Tensor & { readonly encoding: Encoding }

/** A layer that computes in integers. Its bias must have the scale of its input times that of its kernel. */
export interface IntegerLayer {
  readonly input: Scaled
  readonly kernel: Scaled
  readonly bias: Scaled
}

export interface ScaleGroups {
  /** The tensors of each group share a scale that may change. Each group has an activation, and may have weights. */
  readonly groups: readonly (readonly [Scaled, ...Scaled[]])[]
  /** The weights whose scales depend on no other tensor. */
  readonly independent: ReadonlySet<Tensor>
  readonly layers: readonly IntegerLayer[]
}

/** These take any scales. An operator in neither list ties its operands, which is always safe. */
const RESCALING = new Set([
  ...Object.keys(LAYERS),
  ...'ADD SUB MUL BATCH_MATMUL SQUARED_DIFFERENCE MEAN SUM QUANTIZE'.split(' '),
  ...'RELU RELU6 LEAKY_RELU PRELU HARD_SWISH GELU'.split(' '),
])
const PRESCRIBED_OUTPUT = new Set(['SOFTMAX', 'LOG_SOFTMAX', 'LOGISTIC', 'TANH', 'L2_NORMALIZATION'])

export function isScaled(tensor: Tensor | undefined): tensor is Scaled {
  return tensor?.encoding !== undefined && tensor.encoding.type !== 'float16'
}

export function findScaleGroups(source: QuantizedSource): ScaleGroups {
  const { model, weights } = source.stored
  const layers = model.operators.flatMap(toIntegerLayer)
  const learned = listLearned(model.operators, weights)
  const fixed = new Set([
    ...model.outputs,
    ...model.operators.flatMap((each) =>
      PRESCRIBED_OUTPUT.has(each.name) || fillsRelu6(each) ? each.outputs : [],
    ),
    ...listFixedByBiases(layers, weights),
  ])
  const describe = ({ encoding }: Scaled): string => JSON.stringify([encoding.type, readGrid(encoding)])
  const free = connect(listTensors(model).filter(isScaled), model.operators.map(listTied)).filter((group) =>
    group.every((each) => learned.has(each) && !fixed.has(each) && describe(each) === describe(group[0])),
  )
  return {
    groups: free.filter(
      (group) =>
        group.some(({ data }) => !data) && group.every(({ encoding }) => encoding.scales.length === 4),
    ),
    independent: new Set(free.flatMap(([first, other]) => (first.data && !other ? first : []))),
    layers,
  }
}

function toIntegerLayer({ name, inputs }: Operator): IntegerLayer[] {
  const layer = LAYERS[name]
  if (!layer) return []
  const [input, kernel, bias] = [inputs[layer.data], inputs[1], inputs[layer.bias]]
  return isScaled(input) && isScaled(kernel) && isScaled(bias) ? [{ input, kernel, bias }] : []
}

/** Training does not move the other values. They include the inputs, which nodes must not describe. */
function listLearned(operators: readonly Operator[], weights: ReadonlySet<Tensor>): Set<Tensor | undefined> {
  const learned = new Set<Tensor | undefined>(weights)
  for (const { name, inputs, outputs } of operators)
    if (name !== 'SHAPE' && inputs.some((each) => learned.has(each)))
      for (const each of outputs) learned.add(each)
  return learned
}

/** A bias that several layers read has only one scale, and one that cannot be overwritten must keep its meaning. */
function listFixedByBiases(layers: readonly IntegerLayer[], weights: ReadonlySet<Tensor>): Tensor[] {
  return [...Map.groupBy(layers, ({ bias }) => bias.encoding)].flatMap(([{ data }, users]) => {
    const [inputs, kernels] = [users.map(({ input }) => input), users.map(({ kernel }) => kernel)]
    const isWritable = users.every(({ bias }) => weights.has(bias)) || data.every((byte) => byte === 0)
    if (!isWritable || new Set(kernels).size > 1) return [...inputs, ...kernels]
    return users.length > 1 ? inputs : []
  })
}

function listTied({ name, inputs, outputs }: Operator): Scaled[] {
  const operands = [...inputs, ...outputs].filter(isScaled)
  // A QUANTIZE between equal scales only converts between int8 and uint8.
  const isCast =
    name === 'QUANTIZE' && new Set(operands.map(({ encoding }) => readGrid(encoding).scale)).size === 1
  return !isCast && (RESCALING.has(name) || PRESCRIBED_OUTPUT.has(name)) ? [] : operands
}

/** Returns the connected components, in the order of their first tensor. */
function connect(tensors: readonly Scaled[], ties: readonly Scaled[][]): [Scaled, ...Scaled[]][] {
  const edges = ties.flatMap(([first, ...others]) =>
    first ? others.flatMap((other) => [[first, other] as const, [other, first] as const]) : [],
  )
  const neighbors = Map.groupBy(edges, ([from]) => from)
  const unseen = new Set(tensors)
  return tensors.flatMap((first) => {
    if (!unseen.delete(first)) return []
    const group: [Scaled, ...Scaled[]] = [first]
    for (const member of group)
      for (const [, next] of neighbors.get(member) ?? []) if (unseen.delete(next)) group.push(next)
    return [group]
  })
}
