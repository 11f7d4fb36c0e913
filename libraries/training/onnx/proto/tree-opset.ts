/*
 * Exporters of tree ensembles import the oldest standard opset that they can, or none, and ONNX's version converter
 * fails on such files. Preprocessing and evaluation add standard nodes, which need a newer opset.
 */
import { create } from '@bufbuild/protobuf'
import { type ModelProto, type NodeProto, OperatorSetIdProtoSchema } from 'onnx-buf'

import { ML_DOMAIN } from './node-proto.ts'

/** The operators that exporters put around trees, each with the opset since which its meaning has not changed. */
const STABLE_SINCE = new Map([
  ...['Identity', 'Constant', 'Gather', 'Flatten'].map((op) => [op, 1] as const),
  ...['Cast', 'Concat', 'Reshape', 'Exp', 'Sigmoid'].map((op) => [op, 6] as const),
  ...['Add', 'Sub', 'Mul', 'Div'].map((op) => [op, 7] as const),
])

/** Changes only a model with trees, and only if its nodes mean the same in `opset`. */
export function raiseTreeOpset({ graph, opsetImport }: ModelProto, opset: number): void {
  const imports = opsetImport.filter(({ domain }) => domain === '' || domain === 'ai.onnx')
  const version = Number(imports[0]?.version ?? 0n)
  if (version >= opset || !graph?.node.some(isTreeEnsemble)) return
  const isStable = ({ domain, opType }: NodeProto): boolean =>
    domain === ML_DOMAIN || version >= (STABLE_SINCE.get(opType) ?? Infinity)
  if (!graph.node.every(isStable)) return
  if (imports.length === 0) opsetImport.push(create(OperatorSetIdProtoSchema, { version: BigInt(opset) }))
  for (const each of imports) each.version = BigInt(opset)
}

function isTreeEnsemble({ domain, opType }: NodeProto): boolean {
  return domain === ML_DOMAIN && opType.startsWith('TreeEnsemble')
}
