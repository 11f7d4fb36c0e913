/*
 * Unrolls static loops (tf2onnx's recurrent layers) and inlines If nodes with a known condition; the compiler rejects
 * other control flow. Publishing applies the same pass, so node indices match.
 */
import { clone, create, toBinary } from '@bufbuild/protobuf'
import {
  type GraphProto,
  type NodeProto,
  NodeProtoSchema,
  type TensorProto,
  TensorProto_DataType as DataType,
  TensorProtoSchema,
} from 'onnx-buf'

import { sumBy } from '#util/sum.ts'
import { ModelError } from '../errors.ts'
import { int, ints, int64Tensor, type Attributes, type TensorValue } from '../graph/graph.ts'
import { FreshNames } from '../graph/fresh-names.ts'
import { dropUnusedInitializers, listDefinedValues } from './proto/graph-values.ts'
import { writeNode } from './proto/graph-proto.ts'
import { ScalarConstants } from './scalar-constants.ts'
import { writeTensor } from './proto/tensor-proto.ts'
import { canBeTrainable } from './proto/constant-weights.ts'

const TRUE: TensorValue = { type: 'bool', shape: [], data: Uint8Array.of(1) }
/** Limit on the total size of the unrolled nodes, whose attributes may be large. */
const MAX_BYTES = 2 ** 25

interface Settings {
  /** Approximate limit on the total number of nodes that unrolling may create. */
  nodes: number
  opset: number
  /** Initializers that stay even if no node reads them. */
  keep?: ReadonlySet<string>
}

export function unrollLoops(graph: GraphProto, settings: Settings): void {
  if (!graph.node.some((node) => isLoop(node) || isIfNode(node))) return
  const unroller = new Unroller(graph, settings)
  graph.node = graph.node.flatMap((node) => unroller.expand(node))
  // Conditions and trip counts are now unused.
  const names = graph.initializer.map(({ name }) => name)
  dropUnusedInitializers(
    graph,
    names.filter((name) => !settings.keep?.has(name)),
  )
}

function isLoop({ opType, domain }: NodeProto): boolean {
  return opType === 'Loop' && domain === ''
}

export function isIfNode({ opType, domain }: NodeProto): boolean {
  return opType === 'If' && domain === ''
}

type Names = ReadonlyMap<string, string>

interface Iterations {
  nodes: NodeProto[]
  /** The loop-carried values after the last iteration. */
  carried: string[]
  /** For each scan output, the value produced by each iteration. */
  collected: string[][]
}

class Unroller {
  readonly #graph: GraphProto
  readonly #numbers: ScalarConstants
  readonly #names: FreshNames
  readonly #weights: ReadonlySet<string>
  readonly #true: string
  readonly #settings: Settings
  #nodes = 0
  #bytes = 0

  constructor(graph: GraphProto, settings: Settings) {
    this.#graph = graph
    this.#settings = settings
    this.#numbers = new ScalarConstants(graph.initializer)
    this.#weights = new Set(graph.initializer.filter(canBeTrainable).map(({ name }) => name))
    this.#names = new FreshNames(listDefinedValues(graph))
    this.#true = this.#addConstant('true', TRUE)
  }

  /** Returns the nodes that replace `node`. */
  expand(node: NodeProto): NodeProto[] {
    const branch = isIfNode(node) ? this.#selectBranch(node) : undefined
    if (branch) return this.#inlineBranch(branch, node)
    const body = isLoop(node) ? getSubgraph(node, 'body') : undefined
    const iterations = body && this.#unrollIterations(node, body)
    if (!iterations) return [this.#track(node)]
    const { nodes, carried, collected } = iterations
    const forwarded = carried.map((name, index) =>
      this.#track(operator('Identity', [name], node.output[index] ?? '')),
    )
    const stacked = collected.flatMap((names, index) =>
      this.#stackOutputs(names, node.output[carried.length + index] ?? ''),
    )
    return [...nodes, ...[...forwarded, ...stacked].filter(({ output }) => output[0] !== '')]
  }

  #track(node: NodeProto): NodeProto {
    this.#numbers.propagate(node)
    return node
  }

  /** Returns the taken branch, or undefined if the condition is unknown or the branch has nested subgraphs. */
  #selectBranch(node: NodeProto): GraphProto | undefined {
    const condition = this.#numbers.get(node.input[0] ?? '')
    if (condition === undefined) return undefined
    const branch = getSubgraph(node, condition === 1 ? 'then_branch' : 'else_branch')
    return branch?.node.some(hasBody) ? undefined : branch
  }

  #inlineBranch(branch: GraphProto, { output }: NodeProto): NodeProto[] {
    const bytes = sumBy(branch.node, (node) => toBinary(NodeProtoSchema, node).length)
    this.#charge(branch.node.length + 1, bytes)
    const names = new Map(branch.initializer.map((tensor) => [tensor.name, this.#addInitializer(tensor)]))
    const nodes = branch.node.map((node) => this.#copy(node, new Map(), names))
    const results = branch.output.map(({ name }, index) =>
      this.#track(operator('Identity', [resolveName(name, names)], output[index] ?? '')),
    )
    return [...nodes, ...results]
  }

  /** Returns undefined if the trip count is not statically known or the body has nested subgraphs. */
  #unrollIterations({ input }: NodeProto, body: GraphProto): Iterations | undefined {
    const [count = '', condition = '', ...given] = input
    const trips = this.#numberOr(Infinity, count)
    let keepGoing = this.#numberOr(1, condition)
    if (trips === undefined || keepGoing === undefined || body.node.some(hasBody)) return undefined
    const { nodes, names } = this.#hoistShared(body, given)
    const repeated = body.node.filter((node) => !isConstant(node))
    const bytes = sumBy(repeated, (node) => toBinary(NodeProtoSchema, node).length)
    const done: Iterations = {
      nodes,
      carried: given.map((name) => names.get(name) ?? name),
      collected: body.output.slice(1 + given.length).map(() => []),
    }
    let trip = 0
    for (; trip < trips && keepGoing === 1; trip++) {
      // The + 1 ensures that a loop with an empty body also reaches the limit.
      this.#charge(repeated.length + body.output.length + 1, bytes)
      keepGoing = this.#numbers.get(this.#iterate({ body, repeated, names, trip }, done))
    }
    if (keepGoing === undefined && trip < trips) return undefined
    return trip === 0 && done.collected.length > 0 ? undefined : done
  }

  #numberOr(fallback: number, name: string): number | undefined {
    return name === '' ? fallback : this.#numbers.get(name)
  }

  #charge(nodes: number, bytes: number): void {
    this.#nodes += nodes
    this.#bytes += bytes
    const { nodes: limit } = this.#settings
    if (this.#nodes <= limit && this.#bytes <= MAX_BYTES) return
    throw new ModelError(
      `the model's loops have more than ${limit} nodes or ${MAX_BYTES} bytes when unrolled, which exceeds the limit`,
    )
  }

  /** Hoists the constants and weights that all iterations share. */
  #hoistShared(
    body: GraphProto,
    given: readonly string[],
  ): { nodes: NodeProto[]; names: Map<string, string> } {
    const names = new Map<string, string>()
    const nodes: NodeProto[] = []
    for (const tensor of body.initializer) {
      const name = this.#addInitializer(tensor)
      names.set(tensor.name, canBeTrainable(tensor) ? this.#routeWeight(name, nodes) : name)
    }
    for (const name of new Set([...given, ...body.node.flatMap(({ input }) => input)])) {
      if (this.#weights.has(name) && !names.has(name)) names.set(name, this.#routeWeight(name, nodes))
    }
    for (const node of body.node.filter(isConstant)) {
      const [name = ''] = node.output
      names.set(name, this.#names.from(name))
      nodes.push(this.#copy(node, names))
    }
    return { nodes, names }
  }

  /** Routes the weight through one no-op Cast. Otherwise an all-zero weight would get one copy per iteration. */
  #routeWeight(name: string, nodes: NodeProto[]): string {
    const entered = this.#names.from(name)
    nodes.push(this.#track(operator('Cast', [name], entered, { to: int(DataType.FLOAT) })))
    return entered
  }

  /** @returns the name of the condition value for the next iteration */
  #iterate(
    of: { body: GraphProto; repeated: readonly NodeProto[]; names: Names; trip: number },
    done: Iterations,
  ): string {
    const [iteration = '', condition = '', ...values] = of.body.input.map(({ name }) => name)
    const own = new Map(values.map((name, index) => [name, done.carried[index] ?? '']))
    own.set(iteration, this.#addConstant('iteration', int64Tensor([of.trip], [])))
    own.set(condition, this.#true)
    for (const node of of.repeated) {
      const copy = this.#copy(node, of.names, own)
      done.nodes.push(copy)
    }
    const [next = '', ...results] = of.body.output.map(({ name }) => resolveName(name, of.names, own))
    done.carried = results.slice(0, values.length)
    for (const [index, made] of done.collected.entries()) made.push(results[values.length + index] ?? '')
    return next
  }

  /** `own` maps the names that this iteration has changed. The node's outputs are added to that map. */
  #copy(node: NodeProto, names: Names, own?: Map<string, string>): NodeProto {
    const { opType, domain, attribute } = node
    const input = node.input.map((name) => resolveName(name, names, own))
    for (const name of own ? node.output : []) own?.set(name, this.#names.from(name))
    const output = node.output.map((name) => resolveName(name, names, own))
    // Leave the copy unnamed, because ONNX Runtime rejects duplicate node names.
    return this.#track(create(NodeProtoSchema, { opType, domain, attribute, input, output }))
  }

  #stackOutputs(names: readonly string[], output: string): NodeProto[] {
    if (output === '') return []
    const isInput = this.#settings.opset >= 13
    const axes = isInput ? [this.#addConstant('axes', int64Tensor([0]))] : []
    const attributes = isInput ? {} : { axes: ints([0]) }
    const rows = names.map((name) =>
      operator('Unsqueeze', [name, ...axes], this.#names.from(output), attributes),
    )
    const made = rows.flatMap((row) => row.output)
    return [...rows, operator('Concat', made, output, { axis: int(0) })]
  }

  #addConstant(name: string, value: TensorValue): string {
    return this.#addInitializer(writeTensor(name, value))
  }

  /** Adds the initializer under a unique name and returns that name. */
  #addInitializer(given: TensorProto): string {
    const tensor = clone(TensorProtoSchema, given)
    tensor.name = this.#names.from(given.name)
    this.#graph.initializer.push(tensor)
    this.#numbers.add(tensor.name, tensor)
    return tensor.name
  }
}

/** '' marks an omitted input or output and is never renamed. */
function resolveName(name: string, names: Names, own?: Names): string {
  return name === '' ? '' : (own?.get(name) ?? names.get(name) ?? name)
}

function getSubgraph({ attribute }: NodeProto, attributeName: string): GraphProto | undefined {
  return attribute.find(({ name }) => name === attributeName)?.g
}

function isConstant({ opType }: NodeProto): boolean {
  return opType === 'Constant'
}

function hasBody({ attribute }: NodeProto): boolean {
  return attribute.some(({ g }) => g !== undefined)
}

function operator(
  op: string,
  inputs: readonly string[],
  output: string,
  attributes: Attributes = {},
): NodeProto {
  return writeNode({ op, name: '', inputs, outputs: [output], attributes })
}
