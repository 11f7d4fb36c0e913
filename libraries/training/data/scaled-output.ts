/*
 * Appends nodes that compute output · width + center. The user's model learns scaled labels, and every inference
 * runtime returns raw units.
 */
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { floatTensor, type Node, quote, operator } from '../graph/graph.ts'
import { writeNode } from '../onnx/proto/graph-proto.ts'
import { listDefinedValues } from '../onnx/proto/graph-values.ts'
import { LABEL_CENTERS, LABEL_WIDTHS } from '../onnx/proto/scale-names.ts'
import { decodeModel, type Model } from '../onnx/read.ts'
import { constant, listPredictions, redirectReads, replaceConstants } from './preprocessing.ts'

/** The model is trained on (label − center) / width. */
export interface LabelScale {
  readonly center: number
  readonly width: number
}

const SCALED = 'tributary.scaled_output'
const WIDENED = 'tributary.widened_output'

export function withScaledOutput(bytes: Uint8Array, scale: LabelScale): Uint8Array {
  const model = decodeModel(bytes)
  const { graph } = model
  const outputs = graph ? listPredictions(graph) : []
  const [output] = outputs
  if (!graph || !output || outputs.length > 1)
    throw new ModelError(
      `the model has ${outputs.length} float32 outputs; a scaled label requires exactly one`,
    )
  if (listDefinedValues(graph).includes(LABEL_CENTERS))
    throw new ModelError("the model's output is already scaled; do not declare another scale")
  const { name } = output
  const producer = graph.node.find((node) => node.output.includes(name))
  if (!producer) throw new ModelError(`cannot scale output ${quote(name)}: no node computes it`)
  redirectReads(model, name, SCALED, 'scale the output')
  producer.output = producer.output.map((each) => (each === name ? SCALED : each))
  const nodes = [
    operator('Mul', [SCALED, LABEL_WIDTHS], WIDENED),
    operator('Add', [WIDENED, LABEL_CENTERS], name),
  ]
  // The producer may be named after its output, and node names must be unique.
  graph.node.push(...[...buildConstants(scale), ...nodes].map((node) => writeNode({ ...node, name: '' })))
  return toBinary(ModelProtoSchema, model)
}

/** Replaces the scale in a model produced by `withScaledOutput`. */
export function replaceLabelScale(bytes: Uint8Array, scale: LabelScale): Uint8Array {
  return replaceConstants(bytes, buildConstants(scale))
}

/** Returns the model in scaled units, with its scale and the output that it applies to. Node indices do not change. */
export function splitLabelScale(
  model: Model,
): { model: Model; scale: LabelScale; output: string } | undefined {
  const last = model.nodes.find(({ inputs }) => inputs[0] === WIDENED)
  if (!last) return undefined
  const read = (name: string): number => {
    const value = model.nodes.find(({ outputs }) => outputs[0] === name)?.attributes['value']
    return Number((value?.kind === 'tensor' ? value.value : model.initializers.get(name))?.data[0])
  }
  const scale = { center: read(LABEL_CENTERS), width: read(LABEL_WIDTHS) }
  assertUsable(scale)
  const nodes = model.nodes.map((node) =>
    node === last ? { ...node, op: 'Identity', inputs: [SCALED] } : node,
  )
  return { model: { ...model, nodes }, scale, output: last.outputs[0] ?? '' }
}

function buildConstants(scale: LabelScale): Node[] {
  assertUsable(scale)
  return [
    constant(LABEL_CENTERS, floatTensor([scale.center], [])),
    constant(LABEL_WIDTHS, floatTensor([scale.width], [])),
  ]
}

function assertUsable({ center, width }: LabelScale): void {
  if ([center, width, 1 / width].every((value) => Number.isFinite(Math.fround(value)))) return
  throw new ModelError(
    `the label scale has center ${center} and width ${width}; expected float32 numbers and a width other than 0`,
  )
}
