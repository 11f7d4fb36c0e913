/* Makes a model that computes its own loss servable without labels. */
import type { GraphProto } from 'onnx-buf'

import { ModelError } from '../../errors.ts'
import { quote } from '../../graph/graph.ts'
import {
  attachLoss,
  detachLoss,
  findLabelInputs,
  findLossGraph,
  isPerSample,
  type LossNames,
} from '../loss-graph.ts'
import { serializeModel } from '../proto/serialize.ts'
import { decodeAndUnroll, decodeModel } from '../read.ts'

/** The output that is recognized as a loss without a campaign naming it. */
export const LOSS_OUTPUT = 'loss'

/** Returns the same bytes unless the file has a per-sample output `loss` with inputs that no other output needs. */
export function withDetachedLoss(bytes: Uint8Array): Uint8Array {
  const { graph, trainingInfo } = decodeModel(bytes)
  const loss = graph?.output.find(({ name }) => name === LOSS_OUTPUT)
  if (!graph || !loss || !isPerSample(loss, graph) || trainingInfo.length > 0) return bytes
  const labels = findLabelInputs(graph, LOSS_OUTPUT)
  if (labels.length === 0) return bytes
  try {
    return withNamedLossDetached(bytes, { output: LOSS_OUTPUT, labels })
  } catch (error) {
    // A model whose loops cannot be unrolled cannot be trained, but is still served as it is.
    if (error instanceof ModelError) return bytes
    throw error
  }
}

/** By default, the labels are the inputs that only the loss needs. Throws a ModelError if a name does not exist. */
export function withNamedLossDetached(
  bytes: Uint8Array,
  { output = LOSS_OUTPUT, labels }: { output?: string | undefined; labels?: readonly string[] | undefined },
): Uint8Array {
  const model = decodeAndUnroll(bytes)
  const { graph } = model
  if (!graph) return bytes
  assertListed('output', [output], graph)
  assertListed('input', labels ?? [], graph)
  detachLoss(model, { output, labels: labels ?? findLabelInputs(graph, output) })
  if (findLossGraph(model)) return serializeModel(model)
  throw new ModelError(
    `the model has no output to serve besides the loss ${quote(output)}; also export a prediction that needs no label`,
  )
}

function assertListed(role: 'input' | 'output', names: readonly string[], graph: GraphProto): void {
  const known = graph[role].map(({ name }) => name)
  const missing = names.find((name) => !known.includes(name))
  if (missing === undefined) return
  throw new ModelError(
    `the model has no ${role} ${quote(missing)}; it has ${known.slice(0, 10).map(quote).join(', ')}`,
  )
}

/** Returns the file with its stored loss back in the graph, and the names needed to detach it again. */
export function withAttachedLoss(bytes: Uint8Array): { bytes: Uint8Array; names?: LossNames } {
  const model = decodeModel(bytes)
  const stored = findLossGraph(model)
  if (!stored) return { bytes }
  attachLoss(model)
  const names = { output: stored.output[0]?.name ?? '', labels: stored.input.map(({ name }) => name) }
  return { bytes: serializeModel(model), names }
}
