/* Edits a GraphProto's weights, in initializers or Constant nodes. Node indices stay valid until `finish`. */
import { create } from '@bufbuild/protobuf'
import {
  type AttributeProto,
  AttributeProto_AttributeType,
  AttributeProtoSchema,
  type GraphProto,
  type NodeProto,
  type TensorProto,
  TensorProtoSchema,
} from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { writeNode } from './proto/graph-proto.ts'
import { dropUnusedInitializers, getUsedValues } from './proto/graph-values.ts'
import type { Parameter } from '../manifest.ts'
import { DEFAULT_LIMITS } from './read.ts'
import { describeTensor, readTensor } from './proto/tensor-proto.ts'
import { findConstantWeights } from './proto/constant-weights.ts'

export class WeightEditor {
  readonly #graph: GraphProto
  readonly #inNodes: ReadonlyMap<string, AttributeProto>
  readonly #separated = new Set<string>()
  readonly #newNodes: NodeProto[] = []

  constructor(graph: GraphProto) {
    this.#graph = graph
    this.#inNodes = findConstantWeights(graph)
  }

  getShape(name: string): readonly number[] | undefined {
    return this.#find(name)?.dims.map(Number)
  }

  getValues(name: string): Float32Array | undefined {
    const tensor = this.#find(name)
    const data = tensor && readTensor(tensor, describeTensor(name), DEFAULT_LIMITS).data
    return data instanceof Float32Array ? data : undefined
  }

  replace(name: string, tensor: TensorProto): void {
    const docString = this.#find(name)?.docString ?? ''
    const holder = this.#inNodes.get(name)
    if (holder) holder.t = create(TensorProtoSchema, { ...tensor, docString })
    const index = holder ? -1 : this.#graph.initializer.findIndex((each) => each.name === name)
    if (index >= 0) this.#graph.initializer[index] = create(TensorProtoSchema, { ...tensor, docString })
  }

  /** Makes the listed uses of a shared weight read a separate tensor. */
  separate(name: string, tensor: TensorProto, uses: NonNullable<Parameter['uses']>): void {
    this.#separated.add(name)
    if (this.#inNodes.has(name)) this.#newNodes.push(constantNode(tensor))
    else this.#graph.initializer.push(tensor)
    for (const use of uses) {
      const node = this.#graph.node[use.node]
      if (node?.input[use.input] === undefined) {
        throw new ModelError(
          `node ${use.node} of the model has no input ${use.input}: it is not the file that was compiled`,
        )
      }
      node.input[use.input] = tensor.name
    }
  }

  /** Removes the originals of split weights, unless an Identity node still reads them. */
  finish(): void {
    dropUnusedInitializers(this.#graph, this.#separated)
    const used = getUsedValues(this.#graph)
    const isUnused = (name: string): boolean => this.#separated.has(name) && !used.has(name)
    const remaining = this.#graph.node.filter(({ output }) => !output.some(isUnused))
    this.#graph.node = [...this.#newNodes, ...remaining]
  }

  #find(name: string): TensorProto | undefined {
    return this.#inNodes.get(name)?.t ?? this.#graph.initializer.find((tensor) => tensor.name === name)
  }
}

function constantNode(tensor: TensorProto): NodeProto {
  const node = writeNode({ op: 'Constant', name: '', inputs: [], outputs: [tensor.name], attributes: {} })
  node.attribute.push(
    create(AttributeProtoSchema, { name: 'value', type: AttributeProto_AttributeType.TENSOR, t: tensor }),
  )
  return node
}
