/*
 * Upgrades a model to COMPILED_OPSET, so that later passes handle only one form of each operator. Nodes map one to one,
 * so their indices stay valid for publishing. Apart from new types and operators, these changes apply:
 *   12  Dropout takes its ratio as an input.
 *   13  Squeeze, Unsqueeze, ReduceSum and Split take inputs instead of attributes. Resize takes scales or sizes, not
 *       both. Softmax, LogSoftmax and Hardmax no longer flatten the dimensions from their axis onward.
 *   14  BatchNormalization drops its training-only outputs.
 *   16  RoiAlign shifts its coordinates by half a pixel by default.
 *   18  The other reductions take their axes as an input. Split needs num_outputs if it has no sizes.
 *   20  DFT takes its axis as an input. GridSample's modes are renamed.
 *   21  GroupNormalization has one scale per channel, not per group. Older models that use it stay at opset 20.
 */
import type { Shape } from '../../graph/builder.ts'
import { ModelError } from '../../errors.ts'
import {
  type Attribute,
  describeNode,
  getFloat,
  floatTensor,
  int,
  int64Tensor,
  getInt,
  getString,
  type Node,
  type TensorValue,
  listValueNames,
} from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import type { Model } from '../read.ts'
import { lowerSequences } from './sequences.ts'
import { COMPILED_OPSET } from '../write.ts'

export function upgradeOpset(model: Model): Model {
  const initializers = new Map(model.initializers)
  const taken = new Set(listValueNames(model))
  const constant = (value: TensorValue): string => {
    let name = `upgrade.${initializers.size}`
    while (taken.has(name)) name += '_'
    taken.add(name)
    initializers.set(name, value)
    return name
  }
  const plain = lowerSequences(model, constant)
  if (model.opset >= COMPILED_OPSET) return { ...model, initializers, nodes: plain }
  const nodes = plain.map((node) => upgradeNode(node, { opset: model.opset, constant }))
  const perGroup = model.opset < 21 && nodes.some(({ op }) => op === 'GroupNormalization')
  const opset = perGroup ? 20 : COMPILED_OPSET
  return { ...model, opset, exportedOpset: model.opset, initializers, nodes }
}

interface Context {
  opset: number
  constant: (value: TensorValue) => string
}

/** Each change converts a node from any earlier opset to the given opset. */
const CHANGES: readonly { opset: number; change: (node: Node, constant: Context['constant']) => Node }[] = [
  { opset: 12, change: withRatioInput },
  { opset: 13, change: upgradeToOpset13 },
  { opset: 14, change: dropTrainingOutputs },
  { opset: 16, change: upgradeToOpset16 },
  { opset: 18, change: upgradeToOpset18 },
  { opset: 20, change: upgradeToOpset20 },
]

function upgradeNode(node: Node, { opset, constant }: Context): Node {
  return CHANGES.filter((each) => opset < each.opset).reduce((now, { change }) => change(now, constant), node)
}

function withRatioInput(node: Node, constant: Context['constant']): Node {
  if (node.op !== 'Dropout') return node
  const ratio = constant(floatTensor([getFloat(node, 'ratio', 0.5)], []))
  return { ...node, inputs: [node.inputs[0] ?? '', ratio], attributes: {} }
}

function upgradeToOpset13(node: Node, constant: Context['constant']): Node {
  switch (node.op) {
    case 'Squeeze':
    case 'Unsqueeze':
    case 'ReduceSum':
      return moveAttributeToInput(node, 'axes', constant)
    case 'Split':
      return moveAttributeToInput(node, 'split', constant)
    case 'Resize': {
      const [x = '', roi = '', scales = '', sizes = ''] = node.inputs
      return { ...node, inputs: sizes === '' ? [x, roi, scales] : [x, roi, '', sizes] }
    }
    case 'Softmax':
    case 'LogSoftmax':
    case 'Hardmax':
      return { ...node, attributes: { axis: int(getInt(node, 'axis', 1)) } }
    default:
      return node
  }
}

function dropTrainingOutputs(node: Node): Node {
  return node.op === 'BatchNormalization' ? { ...node, outputs: node.outputs.slice(0, 1) } : node
}

function upgradeToOpset16(node: Node): Node {
  if (node.op !== 'RoiAlign') return node
  const mode = { kind: 'string', value: 'output_half_pixel' } as const
  return { ...node, attributes: { ...node.attributes, coordinate_transformation_mode: mode } }
}

function upgradeToOpset20(node: Node, constant: Context['constant']): Node {
  if (node.op === 'GridSample') {
    const value = getString(node, 'mode', 'bilinear').replace(/^bi/, '')
    return { ...node, attributes: { ...node.attributes, mode: { kind: 'string', value } } }
  }
  if (node.op !== 'DFT') return node
  const [signal = '', length = ''] = node.inputs
  const axis = constant(int64Tensor([getInt(node, 'axis', 1)], []))
  const attributes = Object.fromEntries(Object.entries(node.attributes).filter(([name]) => name !== 'axis'))
  return { ...node, inputs: [signal, length, axis], attributes }
}

function upgradeToOpset18(node: Node, constant: Context['constant']): Node {
  if (node.op.startsWith('Reduce')) return moveAttributeToInput(node, 'axes', constant)
  if (node.op !== 'Split' || (node.inputs[1] ?? '') !== '') return node
  return { ...node, attributes: { ...node.attributes, num_outputs: int(node.outputs.length) } }
}

/** Moves an integer-list attribute to the node's second input. */
function moveAttributeToInput(node: Node, attribute: string, constant: Context['constant']): Node {
  const { [attribute]: given, ...attributes } = node.attributes as Record<string, Attribute | undefined>
  if (given?.kind !== 'ints') return node
  const inputs = [...node.inputs.slice(0, 1), constant(int64Tensor(given.value))]
  return { ...node, inputs, attributes: attributes as Node['attributes'] }
}

/** Throws if the upgrade changes a Softmax's result. Before opset 13, Softmax also spanned all later axes. */
export function assertSameSoftmax({ exportedOpset, nodes }: Model, shapes: ReadonlyMap<string, Shape>): void {
  if (exportedOpset === undefined || exportedOpset >= 13) return
  for (const node of nodes) {
    if (!['Softmax', 'LogSoftmax', 'Hardmax'].includes(node.op)) continue
    const shape = shapes.get(node.outputs[0] ?? '')
    const axis = getInt(node, 'axis', 1)
    if (!shape || elementCount(shape.slice(axis < 0 ? axis + shape.length : axis).slice(1)) === 1) continue
    throw new ModelError(
      `${describeNode(node)}: in opset ${exportedOpset} it normalizes over all dimensions of [${shape.join(', ')}] from ` +
        `axis ${axis} onward; export with opset 13 or newer`,
    )
  }
}
