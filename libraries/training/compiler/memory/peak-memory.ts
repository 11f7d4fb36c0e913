/*
 * Estimates the peak memory of one graph run by simulating ONNX Runtime's execution order, allocation planner and
 * arena. Includes convolution scratch memory and loop bodies. Excludes inputs and outputs, which the caller owns.
 */
import { type Allocation, Arena } from './arena.ts'
import { type Graph, getInt, type Node, getValuesRead } from '../../graph/graph.ts'
import { getSubgraphs, type Shapes } from '../../onnx/shape-inference.ts'
import { elementCount } from '../../manifest.ts'
import { getValueBytes, planBufferReuse } from './buffer-reuse.ts'

const FLOAT_BYTES = 4

/** @param shapes shapes of all values, including those in subgraphs */
export function estimatePeakBytes(graph: Graph, shapes: Shapes): number {
  const arena = new Arena()
  new RunSimulation(graph, shapes, arena).simulate()
  return arena.touched
}

class RunSimulation {
  private readonly order: readonly Node[]
  private readonly shapes: Shapes
  private readonly arena: Arena
  /** Values owned by the caller, which are not allocated in the arena. */
  private readonly outside: ReadonlySet<string>
  /** Maps a value to the owner of the buffer that it reuses. */
  private readonly owners: ReadonlyMap<string, string>
  /** Maps each buffer owner to the index of the last node that uses the buffer. */
  private readonly lastUses = new Map<string, number>()
  private readonly held = new Map<string, Allocation>()

  constructor(graph: Graph, shapes: Shapes, arena: Arena) {
    this.order = sortByExecutionOrder(graph)
    this.shapes = shapes
    this.arena = arena
    this.outside = new Set([
      ...[...graph.inputs, ...graph.outputs].map(({ name }) => name),
      ...graph.initializers.keys(),
    ])
    this.owners = planBufferReuse(this.order, shapes, this.outside)
    for (const [index, node] of this.order.entries()) {
      for (const name of [...getValuesRead(node), ...node.outputs])
        this.lastUses.set(this.getOwner(name), index)
    }
  }

  simulate(): void {
    for (const [index, node] of this.order.entries()) this.step(node, index)
  }

  private step(node: Node, index: number): void {
    for (const name of node.outputs) {
      const owner = this.getOwner(name)
      if (name === '' || this.outside.has(owner) || this.held.has(owner)) continue
      if (owner === name) this.held.set(name, this.arena.allocate(getValueBytes(name, this.shapes)))
    }
    const scratch = scratchBytes(node, this.shapes)
    if (scratch > 0) this.arena.free(this.arena.allocate(scratch))
    for (const body of getSubgraphs(node)) this.iterate(body)
    for (const name of [...getValuesRead(node), ...node.outputs]) {
      const owner = this.getOwner(name)
      const allocation = this.held.get(owner)
      if (!allocation || this.lastUses.get(owner) !== index) continue
      this.arena.free(allocation)
      this.held.delete(owner)
    }
  }

  /** Simulates two iterations, because an iteration's outputs stay live until the next iteration finishes. */
  private iterate(body: Graph): void {
    const given = [0, 1].map(() => {
      const outputs = body.outputs.map(({ name }) => this.arena.allocate(getValueBytes(name, this.shapes)))
      new RunSimulation(body, this.shapes, this.arena).simulate()
      return outputs
    })
    for (const allocation of given.flat()) this.arena.free(allocation)
  }

  private getOwner(name: string): string {
    return this.owners.get(name) ?? name
  }
}

/** Orders nodes depth-first from the outputs, visiting later nodes first. */
function sortByExecutionOrder({ nodes }: Graph): Node[] {
  const producers = new Map(
    nodes.flatMap((node, index) => node.outputs.map((name) => [name, index] as const)),
  )
  producers.delete('')
  const sources = nodes.map((node) => [...getValuesRead(node)].flatMap((name) => producers.get(name) ?? []))
  const used = new Set(sources.flat())
  const stack = nodes.flatMap((_, index) => (used.has(index) ? [] : [{ index, isReady: false }]))
  const visited = new Set<number>()
  const order: Node[] = []
  for (let entry = stack.pop(); entry; entry = stack.pop()) {
    const { index, isReady } = entry
    const node = nodes[index]
    if (isReady && node) order.push(node)
    if (isReady || visited.has(index)) continue
    visited.add(index)
    stack.push({ index, isReady: true })
    const before = [...new Set(sources[index])].filter((each) => !visited.has(each))
    stack.push(...before.toSorted((a, b) => a - b).map((each) => ({ index: each, isReady: false })))
  }
  return order
}

/** A convolution needs scratch memory for either one sample's im2col buffer or the blocked input and output. */
function scratchBytes(node: Node, shapes: Shapes): number {
  const { op, inputs, outputs } = node
  const [x = '', w = ''] = inputs
  const [y = ''] = outputs
  const getShape = (name: string): readonly number[] => shapes.get(name)?.shape ?? []
  const filter = elementCount(getShape(w).slice(1))
  if (op === 'Conv') {
    const columns = FLOAT_BYTES * filter * elementCount(getShape(y).slice(2))
    return Math.max(columns, getValueBytes(x, shapes) + getValueBytes(y, shapes))
  }
  if (op !== 'ConvTranspose') return 0
  return FLOAT_BYTES * filter * elementCount(getShape(x).slice(2)) * getInt(node, 'group', 1)
}
