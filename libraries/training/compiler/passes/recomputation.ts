/*
 * Activation checkpointing (Chen et al., 2016). All segments but the last store only their boundary values; the
 * backward pass recomputes the rest bit-identically. Checkpoints are multiplied by a 1 that depends on the incoming
 * gradient, so the runtime cannot merge or hoist the recomputation.
 */
import { sum } from '#util/sum.ts'
import { GraphBuilder } from '../../graph/builder.ts'
import {
  type Graph,
  int,
  type Node,
  renameValues,
  listAllValueNames,
  getValuesRead,
} from '../../graph/graph.ts'
import type { InferredType, Shapes } from '../../onnx/shape-inference.ts'
import { elementCount } from '../../manifest.ts'
import { removeDeadNodes } from '../../graph/dead-code.ts'
import { sortTopologically } from '../../graph/order.ts'

export interface Recomputation {
  graph: Graph
  shapes: Map<string, InferredType>
  /** Number of recomputed nodes. */
  nodes: number
}

export interface StepValues {
  /** Graph inputs that differ from batch to batch. */
  batch: readonly string[]
  /** The results of the forward pass: the loss, and new running statistics. */
  results: readonly string[]
}

/** Returns undefined if the graph has no suitable cut points. */
export function addRecomputation(
  graph: Graph,
  shapes: Shapes,
  step: StepValues,
  segments: number,
): Recomputation | undefined {
  const sweep = new Checkpointer(graph, shapes, step)
  const cuts = sweep.cuts(segments)
  return cuts.length === 0 ? undefined : sweep.cutAt(cuts)
}

class Checkpointer {
  private readonly graph: Graph
  private readonly shapes: Map<string, InferredType>
  private readonly builder: GraphBuilder
  /** Nodes of the forward pass that depend on the batch, in order. */
  private readonly forward: readonly Node[]
  private readonly backward: readonly Node[]
  /** Maps each value to the index of the forward node that produces it. */
  private readonly producerIndex: ReadonlyMap<string, number>
  private readonly batch: ReadonlySet<string>
  private readonly clones = new Map<string, string>()
  private count = 0

  constructor(graph: Graph, shapes: Shapes, { batch, results }: StepValues) {
    this.graph = graph
    this.shapes = new Map(shapes)
    this.builder = new GraphBuilder(listAllValueNames(graph))
    this.batch = new Set(batch)
    const before = ancestors(graph.nodes, results)
    const dependent = descendants(graph.nodes, this.batch)
    this.forward = graph.nodes.filter((node) => before.has(node) && dependent.has(node))
    this.backward = graph.nodes.filter((node) => !before.has(node))
    this.producerIndex = new Map(
      this.forward.flatMap(({ outputs }, index) =>
        outputs.filter((name) => name !== '').map((name) => [name, index] as const),
      ),
    )
  }

  /** Chooses cut points that split the saved activations evenly. Prefers points that few bytes cross. */
  cuts(segments: number): number[] {
    const read = new Set(this.backward.flatMap((node) => listReads(node)))
    const saved = this.forward.map(({ outputs }) =>
      sum(outputs.map((name) => (read.has(name) ? this.bytes(name) : 0))),
    )
    const total = sum(saved)
    const crossing = this.crossingBytes()
    const found = new Set<number>()
    for (let part = 1; part < segments; part++) {
      let best: number | undefined
      let done = 0
      for (const [index, bytes] of saved.entries()) {
        const isNear = Math.abs((done / total) * segments - part) <= 0.5
        if (isNear && index > 0 && (crossing[index] ?? 0) < (crossing[best ?? -1] ?? Infinity)) best = index
        done += bytes
      }
      if (best !== undefined) found.add(best)
    }
    return [...found].sort((a, b) => a - b)
  }

  cutAt(cuts: readonly number[]): Recomputation {
    const getSegment = (index: number): number => cuts.filter((cut) => cut <= index).length
    const checkpoints = new Set<string>()
    for (const [index, node] of this.forward.entries()) {
      for (const name of listReads(node)) {
        const made = this.producerIndex.get(name)
        if (made !== undefined && getSegment(made) !== getSegment(index)) checkpoints.add(name)
      }
    }
    const flowing = this.findGradientNodes((index) => getSegment(index) === cuts.length)
    const isFree = (name: string, segment: number): boolean => {
      const index = this.producerIndex.get(name)
      return index !== undefined && getSegment(index) === segment && !checkpoints.has(name)
    }
    for (let segment = cuts.length - 1; segment >= 0; segment--) {
      this.recomputeSegment(flowing, (name) => isFree(name, segment))
    }
    return this.result()
  }

  /** Emits the recomputation of the values selected by `isFree`, for use in the backward pass. */
  private recomputeSegment(flowing: ReadonlySet<Node>, isFree: (name: string) => boolean): void {
    const needed = new Set(this.backward.flatMap((node) => listReads(node).filter(isFree)))
    const after = descendants(this.backward, needed)
    const before = ancestors(
      this.backward,
      this.backward.flatMap((node) => (after.has(node) ? listReads(node) : [])),
    )
    // To avoid a cycle, depend on a gradient that is computed before any node reads the segment.
    const first = this.backward.findIndex((node) => flowing.has(node) && after.has(node))
    const arrived = this.backward
      .slice(0, Math.max(first, 0))
      .findLast((node) => flowing.has(node) && before.has(node) && this.isFloat(node.outputs[0]))
    const gradient = arrived?.outputs[0]
    if (gradient === undefined) return
    const segment = new Segment({ ...this.tools(), isFree, one: this.emitDependentOne(gradient) })
    for (const name of needed) this.clones.set(name, segment.value(name))
    this.count += segment.count
  }

  private tools(): Omit<SegmentContext, 'isFree' | 'one'> {
    const { builder, shapes, forward, producerIndex, batch } = this
    return { builder, shapes, forward, producerIndex, batch }
  }

  /** Emits a tensor of shape [1] that always equals 1 but has a data dependency on the gradient. */
  private emitDependentOne(gradient: string): string {
    const { builder } = this
    const rank = this.shapes.get(gradient)?.shape.length ?? 0
    const [zeros, ones] = [0, 1].map((value) => builder.int64(Array<number>(rank).fill(value)))
    const corner = rank === 0 ? gradient : builder.add('Slice', [gradient, zeros ?? '', ones ?? ''])
    const element = builder.reshape(corner, [1])
    const isMore = builder.add('Greater', [element, element])
    const one = builder.add('Cast', [builder.add('Not', [isMore])], { to: int(1) }, 'one')
    const float = { type: 'float32', shape: [1] }
    for (const name of [element, one]) this.shapes.set(name, float)
    return one
  }

  /** Returns the backward nodes that depend on the last segment. The other backward nodes only prepare operands. */
  private findGradientNodes(isLast: (index: number) => boolean): Set<Node> {
    const last = this.forward.flatMap(({ outputs }, index) => (isLast(index) ? outputs : []))
    return descendants(this.backward, new Set(last))
  }

  private crossingBytes(): number[] {
    const lastRead = new Map<string, number>()
    for (const [index, node] of this.forward.entries()) {
      for (const name of listReads(node)) lastRead.set(name, index)
    }
    const changes = Array<number>(this.forward.length + 2).fill(0)
    for (const [name, made] of this.producerIndex) {
      const last = lastRead.get(name) ?? made
      changes[made + 1] = (changes[made + 1] ?? 0) + this.bytes(name)
      changes[last + 1] = (changes[last + 1] ?? 0) - this.bytes(name)
    }
    let bytes = 0
    return changes.map((change) => (bytes += change))
  }

  private result(): Recomputation {
    const backward = new Set(this.backward)
    const nodes = this.graph.nodes.map((node) =>
      backward.has(node) ? renameInputs(node, this.clones) : node,
    )
    const whole: Graph = {
      ...this.graph,
      initializers: new Map([...this.graph.initializers, ...this.builder.initializers]),
      nodes: sortTopologically([...nodes, ...this.builder.nodes]),
    }
    return { graph: removeDeadNodes(whole), shapes: this.shapes, nodes: this.count }
  }

  private bytes(name: string): number {
    return 4 * elementCount(this.shapes.get(name)?.shape ?? [0])
  }

  private isFloat(name = ''): boolean {
    const value = this.shapes.get(name)
    return value?.type === 'float32' && elementCount(value.shape) > 0
  }
}

interface SegmentContext {
  builder: GraphBuilder
  shapes: Map<string, InferredType>
  forward: readonly Node[]
  producerIndex: ReadonlyMap<string, number>
  batch: ReadonlySet<string>
  /** Whether a value is recomputed rather than stored as a checkpoint. */
  isFree: (name: string) => boolean
  one: string
}

/** Emits a second copy of one segment's nodes. */
class Segment {
  count = 0
  private readonly tools: SegmentContext
  private readonly names = new Map<string, string>()

  constructor(tools: SegmentContext) {
    this.tools = tools
  }

  value(name: string): string {
    const known = this.names.get(name)
    if (known !== undefined) return known
    if (this.tools.isFree(name)) this.repeat(name)
    else this.names.set(name, this.gateCheckpoint(name))
    return this.names.get(name) ?? name
  }

  private repeat(name: string): void {
    const { builder, forward, producerIndex, shapes } = this.tools
    const node = forward[producerIndex.get(name) ?? -1]
    if (!node) throw new Error(`unreachable: no node produces ${name}`)
    const inputs = new Map(listReads(node).map((each) => [each, this.value(each)]))
    const outputs = node.outputs.map((each) => (each === '' ? '' : builder.fresh(`${each}.again`)))
    for (const [index, each] of node.outputs.entries()) {
      const shape = shapes.get(each)
      if (each === '' || !shape) continue
      this.names.set(each, outputs[index] ?? '')
      shapes.set(outputs[index] ?? '', shape)
    }
    builder.append({ ...renameInputs(node, inputs), name: outputs[0] ?? '', outputs })
    this.count += 1
  }

  /** Returns a checkpoint. If the checkpoint depends on the batch, it is made to wait for the incoming gradient. */
  private gateCheckpoint(name: string): string {
    const { builder, shapes, producerIndex, batch, one } = this.tools
    const value = shapes.get(name)
    const varies = producerIndex.has(name) || batch.has(name)
    if (!varies || value?.type !== 'float32' || value.shape.length === 0) return name
    const again = builder.add('Mul', [name, one], {}, `${name}.again`)
    shapes.set(again, value)
    return again
  }
}

function listReads(node: Node): string[] {
  return [...getValuesRead(node)].filter((name) => name !== '')
}

function renameInputs(node: Node, names: ReadonlyMap<string, string>): Node {
  const graph: Graph = { inputs: [], outputs: [], initializers: new Map(), nodes: [node] }
  const [other = node] = renameValues(graph, names).nodes
  return { ...other, outputs: node.outputs }
}

/** The nodes that these values depend on. */
function ancestors(nodes: readonly Node[], values: Iterable<string>): Set<Node> {
  const needed = new Set(values)
  const found = new Set<Node>()
  for (const node of nodes.toReversed()) {
    if (!node.outputs.some((name) => needed.has(name))) continue
    found.add(node)
    for (const name of listReads(node)) needed.add(name)
  }
  return found
}

/** The nodes that depend on these values. */
function descendants(nodes: readonly Node[], values: ReadonlySet<string>): Set<Node> {
  const known = new Set(values)
  const found = new Set<Node>()
  for (const node of nodes) {
    if (!listReads(node).some((name) => known.has(name))) continue
    found.add(node)
    for (const name of node.outputs) if (name !== '') known.add(name)
  }
  return found
}
