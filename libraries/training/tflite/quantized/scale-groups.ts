/*
 * Finds the scales that a trained form may change, following TensorFlow Lite's 8-bit quantization specification.
 * Operators that only move or select values need one scale for all their operands. Softmax and similar operators have a
 * prescribed output scale. The model's inputs and outputs keep theirs, because firmware has them compiled in.
 */
import { readGrid } from '../file/encoding.ts'
import { isScaled, listTensors, type Operator, type Scaled, type Tensor } from '../file/model.ts'
import { LAYERS } from '../weights.ts'
import { type IntegerLayer, listIntegerLayers } from './layers.ts'
import { fillsRelu6, type QuantizedSource } from './source.ts'

export interface ScaleGroups {
  /** The tensors of each group share a scale that may change. Each group has an activation, and may have weights. */
  readonly groups: readonly (readonly [Scaled, ...Scaled[]])[]
  /** The weights whose scales depend on no other tensor. */
  readonly independent: ReadonlySet<Tensor>
  readonly layers: readonly IntegerLayer[]
}

/** These take any scales. An operator in none of the lists ties its operands, which is always safe. */
const RESCALING = new Set([...Object.keys(LAYERS), 'ADD', 'SUB', 'MUL', 'BATCH_MATMUL', 'SQUARED_DIFFERENCE'])
/** Not every runtime lets these change the scale, so they do only if they did in the source. */
const MAY_RESCALE = new Set(
  'QUANTIZE MEAN SUM RELU RELU6 LEAKY_RELU PRELU ELU HARD_SWISH GELU ABS EXP LOG SQRT RSQRT'.split(' '),
)
const PRESCRIBED_OUTPUT = new Set(['SOFTMAX', 'LOG_SOFTMAX', 'LOGISTIC', 'TANH', 'L2_NORMALIZATION'])

export function findScaleGroups(source: QuantizedSource): ScaleGroups {
  const { model, weights } = source.stored
  const layers = listIntegerLayers(model)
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
  return [...Map.groupBy(layers, ({ bias }) => bias?.encoding)].flatMap(([encoding, users]) => {
    if (!encoding) return []
    const inputs = users.map(({ input }) => input)
    const kernels = users.map(({ kernel }) => kernel)
    const isWritable =
      users.every(({ bias }) => bias && weights.has(bias)) || encoding.data.every((byte) => byte === 0)
    if (!isWritable || new Set(kernels).size > 1) return [...inputs, ...kernels]
    return users.length > 1 ? inputs : []
  })
}

function listTied(operator: Operator): Scaled[] {
  const { name, inputs, outputs } = operator
  const isFree =
    RESCALING.has(name) || PRESCRIBED_OUTPUT.has(name) || (MAY_RESCALE.has(name) && changesScale(operator))
  return isFree ? [] : [...inputs, ...outputs].filter(isScaled)
}

export function changesScale({ inputs, outputs }: Operator): boolean {
  return (
    new Set([...inputs, ...outputs].filter(isScaled).map(({ encoding }) => readGrid(encoding).scale)).size > 1
  )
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
