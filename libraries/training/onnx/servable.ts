/* Checks whether nodes can serve a model. Admission ignores trainability, which depends on the campaign. */
import { TensorProto_DataType } from 'onnx-buf'

import { sum } from '#util/sum.ts'
import { SERVED_TYPES } from './served-types.ts'
import { ModelError } from '../errors.ts'
import { assertSelfContained } from './external-data.ts'
import { quote } from '../graph/graph.ts'
import { elementCount } from '../manifest.ts'
import { findLossGraph } from './loss-graph.ts'
import { decodeModel, readModel } from './read.ts'
import { loadSession } from './load-session.ts'
import type * as ort from './onnx-runtime.ts'

const FLOAT: number = TensorProto_DataType.FLOAT

/** Throws unless the file is self-contained and within the limits. Call before ONNX Runtime opens the file. */
export function assertLoadable(bytes: Uint8Array): void {
  const model = decodeModel(bytes)
  const { graph } = model
  if (!graph) throw new ModelError('the model has no graph; expected an ONNX inference model')
  for (const each of [graph, findLossGraph(model)]) if (each) assertSelfContained(each)
  const initializers = new Set(graph.initializer.map(({ name }) => name))
  for (const { name, type } of graph.input) {
    if (initializers.has(name) || type?.value.case !== 'tensorType' || type.value.value.shape) continue
    throw new ModelError(`input ${quote(name)} has no shape; export with a shape, batch first`)
  }
}

/** Counts the elements of all float32 weights, even if the compiler cannot read the model. */
export function countParameters(bytes: Uint8Array): number {
  try {
    const weights = [...readModel(bytes).initializers.values()].filter(({ type }) => type === 'float32')
    return sum(weights.map(({ data }) => data.length))
  } catch (error) {
    if (!(error instanceof ModelError)) throw error
    const weights = decodeModel(bytes).graph?.initializer.filter(({ dataType }) => dataType === FLOAT) ?? []
    return sum(weights.map(({ dims }) => elementCount(dims.map(Number))))
  }
}

/**
 * Loads the model without running it. Throws a ModelError if the model or an input or output type is unsupported. Call
 * `assertLoadable` first. Passing a path instead of bytes saves memory.
 */
export async function assertServable(file: Uint8Array | string): Promise<void> {
  const session = await loadSession(file)
  try {
    for (const input of session.inputMetadata) assertServed('input', input, 'export it as a tensor')
    for (const output of session.outputMetadata)
      assertServed('output', output, 'remove it, or export without ZipMap (zipmap=False)')
  } finally {
    await session.release()
  }
}

function assertServed(role: string, value: ort.InferenceSession.ValueMetadata, remedy: string): void {
  const what = `${role} ${quote(value.name)}`
  if (!value.isTensor) throw new ModelError(`${what} is not a tensor; nodes serve tensors only: ${remedy}`)
  if (SERVED_TYPES.some((type) => type === value.type)) return
  throw new ModelError(`${what} has elements of type ${value.type}; nodes serve ${SERVED_TYPES.join(', ')}`)
}
