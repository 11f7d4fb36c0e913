/* Replaces the nodes of a decoded ONNX graph, keeping new names unique and deduplicating small constants. */
import { create } from '@bufbuild/protobuf'
import {
  type AttributeProto,
  type GraphProto,
  type NodeProto,
  NodeProtoSchema,
  type ValueInfoProto,
} from 'onnx-buf'

import type { Shape } from '../../graph/builder.ts'
import { ints, int64Tensor } from '../../graph/graph.ts'
import { writeAttributes } from '../../onnx/proto/graph-proto.ts'
import { writeTensor } from '../../onnx/proto/tensor-proto.ts'

/** ONNX Runtime's operator domain for the blocked channel layout. */
export const BLOCKED_DOMAIN = 'com.microsoft.nchwc'

export interface NodeSpec {
  op: string
  domain?: string
  inputs: readonly string[]
  attributes?: readonly AttributeProto[]
}

export class GraphRewriter {
  readonly nodes: NodeProto[] = []
  private readonly graph: GraphProto
  private readonly taken: Set<string>
  private readonly shapes: Map<string, Shape>
  private readonly constants = new Map<string, string>()
  private readonly reshaped: ReadonlyMap<string, string>

  /** @param taken names used in any graph of the file; new names are added to it */
  constructor(graph: GraphProto, taken: Set<string>) {
    this.graph = graph
    this.taken = taken
    this.shapes = collectShapes(graph)
    this.reshaped = new Map(
      graph.node
        .filter(({ opType }) => opType === 'Reshape')
        .map(({ input, output }) => [output[0] ?? '', input[0] ?? '']),
    )
  }

  /** Returns undefined if the file does not declare the shape. */
  shape(name: string): Shape | undefined {
    return this.shapes.get(name)
  }

  /** Returns the input of the Reshape that produces this value, if any. */
  source(name: string): string | undefined {
    return this.reshaped.get(name)
  }

  /** Adds a node and returns its output name, which is generated unless given. */
  add({ op, domain = '', inputs, attributes = [] }: NodeSpec, output = this.fresh(op)): string {
    const node = { opType: op, domain, input: [...inputs], output: [output], attribute: [...attributes] }
    this.nodes.push(create(NodeProtoSchema, node))
    return output
  }

  reshape(value: string, shape: Shape): string {
    return this.add({ op: 'Reshape', inputs: [value, this.int64(shape)] })
  }

  transpose(value: string, perm: readonly number[]): string {
    return this.add({ op: 'Transpose', inputs: [value], attributes: writeAttributes({ perm: ints(perm) }) })
  }

  /** Appends zeros. */
  padFirstAxis(value: string, count: number): string {
    return this.add({ op: 'Pad', inputs: [value, this.int64([0, count]), '', this.int64([0])] })
  }

  finish(): void {
    this.graph.node = this.nodes
  }

  private int64(values: readonly number[]): string {
    const key = values.join()
    const known = this.constants.get(key)
    if (known !== undefined) return known
    const name = this.fresh('constant')
    this.graph.initializer.push(writeTensor(name, int64Tensor(values)))
    this.constants.set(key, name)
    return name
  }

  private fresh(base: string): string {
    let name = `${base}.blocked`
    for (let i = 2; this.taken.has(name); i++) name = `${base}.blocked.${i}`
    this.taken.add(name)
    return name
  }
}

/** Lists every value name in a graph, including its subgraphs. */
export function collectNames(graph: GraphProto): string[] {
  return [
    ...graph.input.map(({ name }) => name),
    ...graph.initializer.map(({ name }) => name),
    ...graph.node.flatMap(({ output, attribute }) => [
      ...output,
      ...attribute.flatMap(({ g }) => (g ? collectNames(g) : [])),
    ]),
  ]
}

function collectShapes({ input, output, valueInfo, initializer }: GraphProto): Map<string, Shape> {
  const declared = [...input, ...output, ...valueInfo].map(
    (info) => [info.name, getStaticShape(info)] as const,
  )
  const known = declared.filter((entry): entry is [string, Shape] => entry[1] !== undefined)
  return new Map([...known, ...initializer.map(({ name, dims }) => [name, dims.map(Number)] as const)])
}

/** Returns undefined if the shape is not declared or has a dynamic dimension. */
function getStaticShape({ type }: ValueInfoProto): Shape | undefined {
  const dimensions = type?.value.case === 'tensorType' ? type.value.value.shape?.dim : undefined
  const sizes = dimensions?.map(({ value }) => (value.case === 'dimValue' ? Number(value.value) : -1))
  return sizes?.includes(-1) ? undefined : sizes
}
