/*
 * Joins the stages into one graph, in which a tree of If nodes selects a stage. One session per stage would keep one
 * arena per stage. Every input must be fed in every call, so the stages share a few generic inputs and outputs: slots.
 */
import { GraphBuilder, type Shape } from '../../graph/builder.ts'
import { allocateZeros, type ElementType, getValuesRead, type Graph, int } from '../../graph/graph.ts'
import type { LockstepPlan } from './format.ts'
import type { Stage } from './stages.ts'

export interface StaticValue {
  name: string
  type: ElementType
  shape: Shape
}

type Slot = LockstepPlan['slots'][number]
type Bindings = LockstepPlan['stages'][number]['inputs']

/** Returns a stage as a graph of its own, with static inputs. */
export function toStageGraph(
  { initializers, values = [] }: Graph,
  { nodes, inputs, outputs }: Stage,
  describe: (name: string) => StaticValue,
): Graph & { inputs: StaticValue[] } {
  const read = new Set(nodes.flatMap((node) => [...getValuesRead(node)]))
  const written = new Set(nodes.flatMap((node) => node.outputs))
  return {
    inputs: inputs.map(describe),
    outputs: outputs.map(describe),
    initializers: new Map([...initializers].filter(([name]) => read.has(name))),
    nodes,
    values: values.filter(({ name }) => written.has(name) && !outputs.includes(name)),
  }
}

/** @param builder an empty builder that knows the names that the stages use */
export function buildDispatch(
  builder: GraphBuilder,
  stages: readonly Graph[],
  describe: (name: string) => StaticValue,
): Pick<LockstepPlan, 'selector' | 'slots' | 'stages'> & { graph: Graph } {
  const selector = builder.input('stage', [], 'int32')
  const inputs = new Slots(builder)
  const outputs = new Slots(builder)
  const bound = stages.map((stage) => ({
    inputs: inputs.bind(stage.inputs.map(({ name }) => describe(name))),
    outputs: outputs.bind(stage.outputs.map(({ name }) => describe(name))),
  }))
  const branches = stages.map((stage, index) =>
    toBranch(builder.body(), stage, bound[index] ?? { inputs: [], outputs: [] }, outputs.all),
  )
  const names = outputs.all.map(({ name }) => name)
  const tree = buildTree(builder, { selector, names }, branches, 0)
  // Equal symbolic sizes would make ONNX Runtime assume equal sizes.
  const slots = inputs.all.map(({ name, type }) => ({ name, type, shape: [`${name}.length`] }))
  return {
    graph: { ...tree, inputs: [...builder.inputs, ...slots] },
    selector,
    slots: inputs.all,
    stages: bound,
  }
}

class Slots {
  readonly all: Slot[] = []
  private readonly builder: GraphBuilder

  constructor(builder: GraphBuilder) {
    this.builder = builder
  }

  /** Gives each value its own slot of its type, adding slots as needed. */
  bind(values: readonly StaticValue[]): Bindings {
    const free = new Set(this.all)
    return values.map(({ name, type }) => {
      const slot = [...free].find((each) => each.type === type) ?? this.add(type)
      free.delete(slot)
      return [slot.name, name]
    })
  }

  private add(type: ElementType): Slot {
    const slot = { name: this.builder.fresh('slot'), type }
    this.all.push(slot)
    return slot
  }
}

function toBranch(
  builder: GraphBuilder,
  stage: Graph,
  bound: LockstepPlan['stages'][number],
  outputSlots: readonly Slot[],
): Graph {
  const slots = new Map(bound.inputs.map(([slot, name]) => [name, slot]))
  for (const { name, shape } of stage.inputs) {
    const inputs = [slots.get(name) ?? '', builder.int64(shape.map(Number))]
    builder.append({ op: 'Reshape', name: '', inputs, outputs: [name], attributes: { allowzero: int(1) } })
  }
  const written = new Map(bound.outputs)
  const empty = (type: ElementType): string =>
    builder.add('Identity', [builder.constant({ type, shape: [0], data: allocateZeros(type, 0) })])
  const outputs = outputSlots.map(({ name, type }) => ({ name: written.get(name) ?? empty(type) }))
  return {
    inputs: [],
    outputs: outputs.map((output) => stage.outputs.find(({ name }) => name === output.name) ?? output),
    initializers: new Map([...stage.initializers, ...builder.initializers]),
    nodes: [...builder.nodes, ...stage.nodes],
    values: [...stage.inputs, ...(stage.values ?? [])],
  }
}

/** Selects among at least two branches, of which the first has the index `first`. */
function buildTree(
  parent: GraphBuilder,
  { selector, names }: { selector: string; names: readonly string[] },
  branches: readonly Graph[],
  first: number,
): Graph {
  const builder = parent.body()
  const half = Math.ceil(branches.length / 2)
  const select = (part: readonly Graph[], from: number): Graph =>
    part.length === 1 && part[0]
      ? part[0]
      : buildTree(builder, { selector, names: names.map(() => builder.fresh('selected')) }, part, from)
  const middle = builder.constant({ type: 'int32', shape: [], data: Int32Array.of(first + half) })
  builder.append({
    op: 'If',
    name: '',
    inputs: [builder.add('Less', [selector, middle])],
    outputs: names,
    attributes: {
      then_branch: { kind: 'graph', value: select(branches.slice(0, half), first) },
      else_branch: { kind: 'graph', value: select(branches.slice(half), first + half) },
    },
  })
  const { initializers, nodes } = builder
  return { inputs: [], outputs: names.map((name) => ({ name })), initializers, nodes }
}
