/*
 * Restores the numerical care that PyTorch's exporters remove from a loss. Binary cross-entropy is exported as
 * log(sigmoid(z)) and log(1 − sigmoid(z)), which are infinite in float32 once |z| exceeds about 17. cdist is exported
 * with a square root, whose slope is infinite where a sample equals a center.
 */
import { int, type Node } from '../../graph/graph.ts'
import { LOG_SIGMOID, SAFE_ROOT } from '../../operators/elementwise/stable.ts'
import type { Discovered } from './discover.ts'

interface Context extends Pick<Discovered, 'constants' | 'shapes'> {
  producers: ReadonlyMap<string, Node>
}

export function stabilizeLoss(nodes: readonly Node[], discovered: Discovered): Node[] {
  const producers = new Map(nodes.flatMap((node) => node.outputs.map((name) => [name, node] as const)))
  const context = { ...discovered, producers }
  return nodes.map((node) => {
    if (isRoot(node, context)) return { ...node, op: SAFE_ROOT, inputs: node.inputs.slice(0, 1) }
    return node.op === 'Log' ? stabilizeLogarithm(node, context) : node
  })
}

function isRoot({ op, inputs: [, exponent = ''] }: Node, { constants }: Context): boolean {
  const value = constants.get(exponent)
  return op === 'Sqrt' || (op === 'Pow' && value?.shape.length === 0 && value.data[0] === 0.5)
}

function stabilizeLogarithm(log: Node, context: Context): Node {
  const [argument = ''] = log.inputs
  const source = context.producers.get(argument)
  if (!source) return log
  if (source.op === 'Softmax') return { ...source, op: 'LogSoftmax', name: log.name, outputs: log.outputs }
  const sigmoid = source.op === 'Sigmoid' ? source : context.producers.get(findComplemented(source, context))
  if (sigmoid?.op !== 'Sigmoid') return log
  // The constant 1 may broadcast the probabilities to a larger shape.
  const [before, after] = [sigmoid.outputs[0] ?? '', argument].map((name) => context.shapes.get(name)?.join())
  if (before !== after) return log
  return {
    ...log,
    op: LOG_SIGMOID,
    inputs: sigmoid.inputs,
    attributes: { sign: int(sigmoid === source ? 1 : -1) },
  }
}

/** Returns p if the node computes 1 − p or −p + 1, and otherwise ''. */
function findComplemented({ op, inputs }: Node, { constants, producers }: Context): string {
  const isOne = (name: string): boolean =>
    constants.get(name)?.data.every((element: number | bigint) => element === 1) === true
  const [first = '', second = ''] = inputs
  if (op === 'Sub') return isOne(first) ? second : ''
  if (op !== 'Add' || !inputs.some(isOne)) return ''
  const negation = producers.get(isOne(first) ? second : first)
  return negation?.op === 'Neg' ? (negation.inputs[0] ?? '') : ''
}
