/*
 * If a Gather selects a recurrent layer's last time step, this pass reads the layer's final hidden state instead. That
 * avoids computing the output gradients of the other time steps, which are all zero.
 */
import type { Shape } from '../../graph/builder.ts'
import { int, getInt, getInts, type Node, getString, type TensorValue, RECURRENT } from '../../graph/graph.ts'

export interface StaticInfo {
  shapes: ReadonlyMap<string, Shape>
  constants: ReadonlyMap<string, TensorValue>
}

/** The recurrent layer that produced a value. `axes` maps the value's axes to time, direction, batch or hidden. */
interface Origin {
  layer: Node
  axes: readonly number[]
}

/** Returns the rewritten nodes and the shapes of the new values. `fresh` generates an unused name. */
export function rewriteLastSteps(
  nodes: readonly Node[],
  known: StaticInfo,
  fresh: (base: string) => string,
): { nodes: Node[]; shapes: Map<string, Shape> } {
  const producers = new Map(nodes.flatMap((node) => node.outputs.map((name) => [name, node] as const)))
  const states = new Map<Node, string>()
  const shapes = new Map<string, Shape>()
  const picked = nodes.map((node) => {
    const layer = node.op === 'Gather' ? findLastStepLayer(node, producers, known) : undefined
    if (!layer) return node
    const [, named = ''] = layer.outputs
    const state = states.getOrInsertComputed(layer, () => (named === '' ? fresh('last_state') : named))
    shapes.set(state, (known.shapes.get(layer.outputs[0] ?? '') ?? []).slice(1))
    // [1, batch, hidden] → [batch, hidden]
    return { ...node, op: 'Flatten', inputs: [state], attributes: { axis: int(2) } }
  })
  const withStates = picked.map((node, index) => {
    const state = states.get(nodes[index] ?? node)
    return state === undefined ? node : { ...node, outputs: node.outputs.toSpliced(1, 1, state) }
  })
  return { nodes: withStates, shapes }
}

/** If this Gather selects the last time step of a unidirectional layer, returns that layer. */
function findLastStepLayer(
  gather: Node,
  producers: ReadonlyMap<string, Node>,
  known: StaticInfo,
): Node | undefined {
  const [from = '', which = ''] = gather.inputs
  const origin = traceOrigin(from, producers, known)
  const index = known.constants.get(which)
  if (!origin || index?.shape.length !== 0) return undefined
  const { layer, axes } = origin
  const [steps = 0, directions = 0] = known.shapes.get(layer.outputs[0] ?? '') ?? []
  const axis = getInt(gather, 'axis', 0)
  const rest = axes.toSpliced(axis, 1)
  const given = Number(index.data[0])
  const last = getString(layer, 'direction', 'forward') === 'reverse' ? 0 : steps - 1
  const isLast = axes.at(axis) === 0 && (given < 0 ? given + steps : given) === last
  return isLast && directions === 1 && rest.join() === '2,3' ? layer : undefined
}

function traceOrigin(
  name: string,
  producers: ReadonlyMap<string, Node>,
  known: StaticInfo,
): Origin | undefined {
  const node = producers.get(name)
  if (!node || node.forwardOnly) return undefined
  if (RECURRENT.has(node.op))
    return node.outputs[0] === name ? { layer: node, axes: [0, 1, 2, 3] } : undefined
  if (node.op !== 'Transpose' && node.op !== 'Squeeze') return undefined
  const origin = traceOrigin(node.inputs[0] ?? '', producers, known)
  if (!origin) return undefined
  const { layer, axes } = origin
  if (node.op === 'Transpose') {
    const perm = getInts(node, 'perm') ?? axes.map((_, index) => axes.length - 1 - index)
    return { layer, axes: perm.map((axis) => axes[axis] ?? 0) }
  }
  const squeezed = known.constants.get(node.inputs[1] ?? '')
  const positions = squeezed && Array.from(squeezed.data, Number).map((axis) => axes.at(axis))
  return positions?.join() === '1' ? { layer, axes: axes.filter((axis) => axis !== 1) } : undefined
}
