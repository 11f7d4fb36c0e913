import { truncate } from '#util/text/shorten.ts'

/* The graph IR, as plain values. Value names are unique and nodes are topologically sorted. */
/** The typed array that ONNX Runtime uses for each element type. float64 occurs only in compile-time constants. */
export const TENSOR_ARRAYS = {
  float32: Float32Array,
  float64: Float64Array,
  int8: Int8Array,
  uint8: Uint8Array,
  int16: Int16Array,
  uint16: Uint16Array,
  int32: Int32Array,
  int64: BigInt64Array,
  bool: Uint8Array,
} as const

export type ElementType = keyof typeof TENSOR_ARRAYS

export type TensorData =
  | Float32Array
  | Float64Array
  | Int8Array
  | Uint8Array
  | Int16Array
  | Uint16Array
  | Int32Array
  | BigInt64Array

/** The value ranges of the types that are narrower than float32's exact integers. */
export const NARROW_RANGES: Partial<Record<ElementType, readonly [number, number]>> = {
  bool: [0, 1],
  uint8: [0, 255],
  int8: [-128, 127],
  uint16: [0, 65_535],
  int16: [-32_768, 32_767],
}

export const MAX_FLOAT32 = 3.4028234663852886e38

export interface TensorValue {
  type: ElementType
  shape: readonly number[]
  /** Row-major; bool as bytes 0 and 1. */
  data: TensorData
}

export type Attribute =
  | { kind: 'int'; value: number }
  | { kind: 'float'; value: number }
  | { kind: 'string'; value: string }
  | { kind: 'ints'; value: readonly number[] }
  | { kind: 'floats'; value: readonly number[] }
  | { kind: 'strings'; value: readonly string[] }
  | { kind: 'tensor'; value: TensorValue }
  /** The body of a Loop or Scan. Only the compiler creates graph attributes; the ONNX reader never does. */
  | { kind: 'graph'; value: Graph }

export type Attributes = Readonly<Record<string, Attribute>>

export interface Node {
  op: string
  /** For messages only; may be empty. */
  name: string
  /** '' marks an omitted optional input. */
  inputs: readonly string[]
  outputs: readonly string[]
  attributes: Attributes
  /** User-facing reason why the node could not be fully parsed. Such a node cannot be trained. */
  problem?: string
  /** Set if the node has no gradient rule and needs none. Lists the outputs that are used. */
  forwardOnly?: readonly string[]
  /** Marks a Tile that stands for joining its input from all shards. See compiler/lockstep/. */
  isExchange?: true
  /** Marks a Transpose that ONNX Runtime fuses into a MatMul, so that it needs no memory. */
  isFused?: true
}

/** A graph input or output. A dynamic dimension is its symbolic name, or '' if it has none. */
export interface ValueInfo {
  name: string
  type: ElementType
  shape: readonly (number | string)[]
}

export interface Graph {
  inputs: readonly ValueInfo[]
  /** An output may omit its type, which is then inferred. */
  outputs: readonly (ValueInfo | { name: string })[]
  initializers: ReadonlyMap<string, TensorValue>
  nodes: readonly Node[]
  /** Types and shapes of some intermediate values, for passes that rewrite the serialized file. */
  values?: readonly ValueInfo[]
}

export const RECURRENT: ReadonlySet<string> = new Set(['LSTM', 'GRU', 'RNN'])

export const int = (value: number): Attribute => ({ kind: 'int', value })
export const ints = (value: readonly number[]): Attribute => ({ kind: 'ints', value })
export const float = (value: number): Attribute => ({ kind: 'float', value })

/** The attribute getters return `fallback` if the attribute is absent. */
export function getInt(node: Node, attribute: string, fallback: number): number {
  const found = node.attributes[attribute]
  return found?.kind === 'int' ? found.value : fallback
}

export function getFloat(node: Node, attribute: string, fallback: number): number {
  const found = node.attributes[attribute]
  return found?.kind === 'float' ? found.value : fallback
}

export function getString(node: Node, attribute: string, fallback: string): string {
  const found = node.attributes[attribute]
  return found?.kind === 'string' ? found.value : fallback
}

export function getInts(node: Node, attribute: string): readonly number[] | undefined {
  const found = node.attributes[attribute]
  return found?.kind === 'ints' ? found.value : undefined
}

/** Creates a node that is named after its only output. */
export function operator(
  op: string,
  inputs: readonly string[],
  output: string,
  attributes: Attributes = {},
): Node {
  return { op, name: output, inputs, outputs: [output], attributes }
}

export function floatValue(name: string, shape: readonly number[]): ValueInfo & { shape: number[] } {
  return { name, type: 'float32', shape: [...shape] }
}

export function int64Tensor(
  values: readonly number[],
  shape: readonly number[] = [values.length],
): TensorValue {
  return { type: 'int64', shape, data: BigInt64Array.from(values, BigInt) }
}

export function floatTensor(values: ArrayLike<number>, shape: readonly number[]): TensorValue {
  return { type: 'float32', shape, data: Float32Array.from(values) }
}

/** Returns a node's inputs plus the outer values that its subgraphs capture. */
export function getValuesRead(node: Node): Set<string> {
  const read = new Set(node.inputs)
  for (const attribute of Object.values(node.attributes)) {
    if (attribute.kind === 'graph') for (const name of getCapturedValues(attribute.value)) read.add(name)
  }
  return read
}

function getCapturedValues(graph: Graph): Set<string> {
  const { outputs, nodes } = graph
  const read = new Set([
    ...nodes.flatMap((node) => [...getValuesRead(node)]),
    ...outputs.map(({ name }) => name),
  ])
  return read.difference(new Set(listValueNames(graph)))
}

/** Lists the value names that a graph defines, excluding its subgraphs. */
export function listValueNames({ inputs, initializers, nodes }: Graph): string[] {
  return [
    ...inputs.map(({ name }) => name),
    ...initializers.keys(),
    ...nodes.flatMap(({ outputs }) => outputs),
  ]
}

/** Lists every value name in a graph, including its subgraphs. */
export function listAllValueNames(graph: Graph): string[] {
  const bodies = graph.nodes.flatMap(({ attributes }) =>
    Object.values(attributes).flatMap((attribute) =>
      attribute.kind === 'graph' ? listAllValueNames(attribute.value) : [],
    ),
  )
  return [...listValueNames(graph), ...bodies]
}

/** Returns a copy of the graph with values renamed, including inside subgraphs. */
export function renameValues(graph: Graph, names: ReadonlyMap<string, string>): Graph {
  const other = (name: string): string => names.get(name) ?? name
  const attribute = (value: Attribute): Attribute =>
    value.kind === 'graph' ? { kind: 'graph', value: renameValues(value.value, names) } : value
  return {
    inputs: graph.inputs.map((info) => ({ ...info, name: other(info.name) })),
    outputs: graph.outputs.map((info) => ({ ...info, name: other(info.name) })),
    ...(graph.values && { values: graph.values.map((info) => ({ ...info, name: other(info.name) })) }),
    initializers: new Map([...graph.initializers].map(([name, value]) => [other(name), value])),
    nodes: graph.nodes.map((node) => ({
      ...node,
      inputs: node.inputs.map(other),
      outputs: node.outputs.map(other),
      attributes: Object.fromEntries(
        Object.entries(node.attributes).map(([key, value]) => [key, attribute(value)]),
      ),
    })),
  }
}

/** Formats a node for messages: its operator, name and first output. */
export function describeNode(node: Node): string {
  const name = node.name === '' ? '' : ` ${quote(node.name)}`
  return `${node.op}${name} (output ${quote(node.outputs.find((output) => output !== '') ?? '')})`
}

/** Quotes untrusted text for display, truncating it and escaping control characters. */
export function quote(text: string): string {
  return JSON.stringify(truncate(text, 80, { ellipsis: '...' }))
}

/** Allocates zeros in the typed array that ONNX Runtime expects for this element type. */
export function allocateZeros(type: ElementType, count: number): TensorData {
  return new TENSOR_ARRAYS[type](count)
}
