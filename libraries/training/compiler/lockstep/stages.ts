/*
 * Cuts a shard's graph into stages at its exchanges. Each result is computed in the earliest possible stage and every
 * other value in the latest, so that few values outlive their stage.
 */
import { getValuesRead, type Graph, type Node } from '../../graph/graph.ts'

export interface Stage {
  nodes: Node[]
  /** Graph inputs, gathered values and outputs of earlier stages. */
  inputs: string[]
  /** Graph outputs, sent values and inputs of later stages. */
  outputs: string[]
}

export interface Exchange {
  sent: string
  gathered: string
}

/** Each stage that needs the output of these operators recomputes it. That is cheaper than keeping it. */
const RECOMPUTED: ReadonlySet<string> = new Set([
  'Reshape',
  'Transpose',
  'ConstantOfShape',
  'BatchNormalization',
  'Relu',
  'HardSigmoid',
])

/** @param fresh returns a name that the graph does not use */
export function cutIntoStages(
  graph: Graph,
  fresh: (base: string) => string,
): { stages: Stage[]; exchanges: Exchange[] } {
  const exchanges: Exchange[] = []
  const nodes = graph.nodes.map((node): Node => {
    if (!node.isExchange) return node
    const sent = fresh('sent')
    exchanges.push({ sent, gathered: node.outputs[0] ?? '' })
    return { op: 'Identity', name: sent, inputs: node.inputs.slice(0, 1), outputs: [sent], attributes: {} }
  })
  const earliest = findEarliestStages(nodes, exchanges)
  const roots = [...graph.outputs.map(({ name }) => name), ...exchanges.map(({ sent }) => sent)]
  const due = new Map(roots.map((name) => [name, earliest.get(name) ?? 0]))
  const homes = assignStages(nodes, due)
  const recomputed = findRecomputed(nodes)
  const pending = new Set(roots)
  const count = [...due.values()].reduce((last, stage) => Math.max(last, stage), 0) + 1
  const stages: Stage[] = []
  for (let index = count - 1; index >= 0; index--) {
    const stage = collectStage(nodes, (node) => homes.get(node) === index, recomputed, pending)
    stage.inputs = stage.inputs.filter((name) => !graph.initializers.has(name))
    for (const name of stage.inputs) pending.add(name)
    stages.unshift(stage)
  }
  return { stages, exchanges }
}

/** Also includes HardSwish, which compiles to x · HardSigmoid(x). */
function findRecomputed(nodes: readonly Node[]): Set<Node> {
  const gates = nodes.filter(({ op }) => op === 'HardSigmoid')
  const sources = new Map(gates.map(({ inputs, outputs }) => [outputs[0], inputs[0]]))
  const isHardSwish = ({ op, inputs: [x, gate] }: Node): boolean => op === 'Mul' && sources.get(gate) === x
  return new Set(nodes.filter((node) => RECOMPUTED.has(node.op) || isHardSwish(node)))
}

function findEarliestStages(nodes: readonly Node[], exchanges: readonly Exchange[]): Map<string, number> {
  const gathered = new Map(exchanges.map((each) => [each.sent, each.gathered]))
  const stages = new Map<string, number>()
  for (const node of nodes) {
    const stage = Math.max(0, ...[...getValuesRead(node)].map((name) => stages.get(name) ?? 0))
    for (const name of node.outputs.filter((each) => each !== '')) {
      stages.set(name, stage)
      const received = gathered.get(name)
      if (received !== undefined) stages.set(received, stage + 1)
    }
  }
  return stages
}

/** Assigns each node to the first stage that needs one of its outputs. */
function assignStages(nodes: readonly Node[], roots: ReadonlyMap<string, number>): Map<Node, number> {
  const due = new Map(roots)
  const homes = new Map<Node, number>()
  for (const node of nodes.toReversed()) {
    const stage = Math.min(...node.outputs.map((name) => due.get(name) ?? Infinity))
    homes.set(node, stage)
    for (const name of getValuesRead(node)) {
      if (name !== '') due.set(name, Math.min(stage, due.get(name) ?? Infinity))
    }
  }
  return homes
}

/** @param pending the values that the caller or a later stage reads */
function collectStage(
  nodes: readonly Node[],
  isHome: (node: Node) => boolean,
  recomputed: ReadonlySet<Node>,
  pending: ReadonlySet<string>,
): Stage {
  const outputs = nodes.filter(isHome).flatMap((node) => node.outputs.filter((name) => pending.has(name)))
  const missing = new Set(outputs)
  const included: Node[] = []
  for (const node of nodes.toReversed()) {
    const isNeeded = node.outputs.some((name) => missing.has(name))
    if (!isNeeded || !(isHome(node) || recomputed.has(node))) continue
    included.push(node)
    for (const name of node.outputs) missing.delete(name)
    for (const name of getValuesRead(node)) if (name !== '') missing.add(name)
  }
  return { nodes: included.reverse(), inputs: [...missing], outputs }
}
