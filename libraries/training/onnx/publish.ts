/*
 * Writes trained parameters back into the user's model. Only the weights change, and BatchNormalization and Dropout are
 * switched to inference mode. With loss Model, the loss is detached (loss-graph.ts). The result is self-contained.
 */
import { create } from '@bufbuild/protobuf'
import {
  type GraphProto,
  type ModelProto,
  type NodeProto,
  type ValueInfoProto,
  ValueInfoProtoSchema,
} from 'onnx-buf'

import { listTrainedWeights } from './trained-weights.ts'
import { ModelError } from '../errors.ts'
import { dropUnusedInitializers, getUsedValues } from './proto/graph-values.ts'
import { type AdaptedWeight, type Parameter, type TrainingManifest, findNonFinite } from '../manifest.ts'
import { detachLoss, findLossGraph } from './loss-graph.ts'
import { decodeAndUnroll, decodeWithLoss } from './read.ts'
import { serializeModel } from './proto/serialize.ts'
import { WeightEditor } from './weight-editor.ts'
import { describeTensor, writeTensor } from './proto/tensor-proto.ts'
import { inferOutputTypes } from './output-types.ts'
import { addInitializerInputs } from './proto/initializer-inputs.ts'

/** Takes the ONNX file that was compiled and the flat parameter vector as little-endian float32. */
export async function publishModel(
  original: Uint8Array,
  manifest: TrainingManifest,
  parameters: Uint8Array,
): Promise<Uint8Array> {
  const vector = readVector(parameters, manifest)
  const { loss } = manifest
  const model = loss.type === 'Model' ? decodeWithLoss(original) : decodeAndUnroll(original)
  const { graph } = model
  if (!graph) throw new ModelError('the model has no graph; expected the ONNX file that was compiled')
  // A stored loss that this campaign does not train may read values that would otherwise be dropped as unused.
  const { output } = graph
  graph.output = [...output, ...listStoredLossReads(model)]
  const weights = new WeightEditor(graph)
  for (const [parameter, values] of listTrainedWeights(manifest, vector, (name) => weights.getValues(name)))
    writeParameter(weights, parameter, values)
  putInInferenceMode(graph)
  weights.finish()
  graph.output = output
  addInitializerInputs(model)
  await inferOutputTypes(model)
  if (loss.type === 'Model') detachLoss(model, { output: loss.output ?? '', labels: loss.labels ?? [] })
  return serializeModel(model)
}

function listStoredLossReads(model: ModelProto): ValueInfoProto[] {
  const stored = findLossGraph(model)
  return stored ? [...getUsedValues(stored)].map((name) => create(ValueInfoProtoSchema, { name })) : []
}

/** Returns a view of `parameters` if they are aligned. Throws unless they have the right length and are finite. */
export function readVector(
  parameters: Uint8Array,
  manifest: Pick<TrainingManifest, 'parameterCount'>,
): Float32Array {
  if (parameters.byteLength !== manifest.parameterCount * 4) {
    throw new ModelError(
      `parameters have ${parameters.byteLength} bytes; the manifest's ${manifest.parameterCount} elements ` +
        `need ${manifest.parameterCount * 4}`,
    )
  }
  const isAligned = parameters.byteOffset % Float32Array.BYTES_PER_ELEMENT === 0
  const { buffer, byteOffset } = isAligned ? parameters : Uint8Array.from(parameters)
  const vector = new Float32Array(buffer, byteOffset, manifest.parameterCount)
  const at = findNonFinite(vector)
  if (at >= 0) throw new ModelError(`parameters: element ${at} is ${vector[at]}; expected finite numbers`)
  return vector
}

function writeParameter(
  weights: WeightEditor,
  parameter: Parameter | AdaptedWeight,
  data: Float32Array,
): void {
  const { initializer, name, shape, uses } = parameter
  if (weights.getShape(initializer)?.join() !== shape.join()) {
    throw new ModelError(
      `${describeTensor(initializer)} of shape [${shape.join(', ')}] is not in this model: it is not the file that ` +
        'was compiled',
    )
  }
  const tensor = writeTensor(name, { type: 'float32', shape, data })
  if (uses) weights.separate(initializer, tensor, uses)
  else weights.replace(initializer, tensor)
}

export function putInInferenceMode(graph: GraphProto): void {
  for (const node of graph.node) {
    if (node.opType === 'BatchNormalization') {
      node.attribute = node.attribute.filter(({ name }) => name !== 'training_mode')
      node.output.splice(1)
    }
    // Without its third input (training_mode), Dropout is the identity.
    if (node.opType === 'Dropout') dropInputs(graph, node, 2)
  }
}

/** Removes a node's inputs from index `first` onward, and any constants that only those inputs used. */
function dropInputs(graph: GraphProto, node: NodeProto, first: number): void {
  const dropped = new Set(node.input.splice(first).filter((name) => name !== ''))
  const used = getUsedValues(graph)
  const isUnused = (name: string): boolean => dropped.has(name) && !used.has(name)
  graph.node = graph.node.filter(({ output }) => !output.some(isUnused))
  dropUnusedInitializers(
    graph,
    graph.initializer.map(({ name }) => name).filter((name) => dropped.has(name)),
  )
}
