/* Helpers for inserting preprocessing nodes between a model's single input and its consumers. */
import type { GraphProto } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import type { Node, TensorValue } from '../graph/graph.ts'
import { writeNode } from '../onnx/proto/graph-proto.ts'
import { listNodeReads } from '../onnx/proto/graph-values.ts'

/** Returns the first real input. Old files also list initializers as inputs. */
export function findInput({ input, initializer }: GraphProto): GraphProto['input'][number] | undefined {
  const initialized = new Set(initializer.map(({ name }) => name))
  return input.find(({ name }) => !initialized.has(name))
}

/** Prepends `nodes`, which compute `replacement` from `input`. Existing nodes then read `replacement` instead. */
export function insertPreprocessing(
  input: string,
  graph: GraphProto,
  replacement: string,
  nodes: readonly Node[],
): void {
  for (const node of graph.node) {
    if (node.attribute.some(({ g }) => g) && listNodeReads(node).includes(input))
      throw new ModelError(
        `cannot preprocess the input: node ${JSON.stringify(node.name)} reads it in a subgraph`,
      )
    node.input = node.input.map((name) => (name === input ? replacement : name))
  }
  graph.node.unshift(...nodes.map(writeNode))
}

export const operator = (
  op: string,
  inputs: readonly string[],
  output: string,
  attributes: Node['attributes'] = {},
): Node => ({ op, name: output, inputs, outputs: [output], attributes })

export const constant = (name: string, value: TensorValue): Node =>
  operator('Constant', [], name, { value: { kind: 'tensor', value } })
