/*
 * Gives an autoencoder the output `anomaly_score`: the mean squared error between its output and its input. Add these
 * nodes before any preprocessing, which then applies to the target too.
 */
import { create, toBinary } from '@bufbuild/protobuf'
import {
  ModelProtoSchema,
  TensorProto_DataType as DataType,
  type ValueInfoProto,
  ValueInfoProtoSchema,
} from 'onnx-buf'

import { ANOMALY_SCORE, descriptionIn, withDescription } from './data-description.ts'
import { ModelError } from '../errors.ts'
import { int, int64Tensor, ints, type Node, quote, type ValueInfo, operator } from '../graph/graph.ts'
import { findBatchAxes } from '../onnx/batch-axis.ts'
import { writeNode } from '../onnx/proto/graph-proto.ts'
import { listDefinedValues } from '../onnx/proto/graph-values.ts'
import { tensorType } from '../onnx/proto/initializer-inputs.ts'
import { decodeModel, type Model, readModel } from '../onnx/read.ts'
import { constant, listPredictions } from './preprocessing.ts'

const TARGET = 'tributary.target'
const RECONSTRUCTION = 'tributary.reconstruction'
/** From this opset on, ReduceMean takes its axes as an input. */
const AXES_AS_INPUT = 18

/** Returns the bytes unchanged if the model has the score already, as a published version does. */
export function withAnomalyScore(bytes: Uint8Array): Uint8Array {
  const read = readModel(bytes)
  if (findReconstruction(read)) return bytes
  const input = getReconstructedInput(read.inputs)
  const model = decodeModel(bytes)
  const { graph } = model
  if (!graph) throw new Error('unreachable: the model was read')
  if (listDefinedValues(graph).includes(ANOMALY_SCORE))
    throw new ModelError(
      `reconstruct adds the output ${quote(ANOMALY_SCORE)}: rename the model's value of that name`,
    )
  const output = chooseOutput(listPredictions(graph), input)
  graph.node.push(...buildScoreNodes(input.name, output, read.opset).map(writeNode))
  const type = tensorType(DataType.FLOAT, input.shape.slice(0, 1))
  graph.output.push(create(ValueInfoProtoSchema, { name: ANOMALY_SCORE, type }))
  return toBinary(ModelProtoSchema, model)
}

/** Returns the two values that the model's anomaly score compares, if it has one. */
export function findReconstruction({ nodes }: Model): { target: string; output: string } | undefined {
  const [target, output] = [TARGET, RECONSTRUCTION].map(
    (name) => nodes.find(({ outputs }) => outputs[0] === name)?.inputs[0],
  )
  return target === undefined || output === undefined ? undefined : { target, output }
}

/** Sets or removes the threshold, which is valid for one set of weights only. Other models are returned unchanged. */
export function withAnomalyThreshold(bytes: Uint8Array, threshold: number | undefined): Uint8Array {
  const description = descriptionIn(bytes)
  if (!description?.anomaly) return bytes
  return withDescription(bytes, { ...description, anomaly: Number.isFinite(threshold) ? { threshold } : {} })
}

/** Whether an output has the input's layout. One side may be flat, but equal sizes in another order do not fit. */
export function isSameLayout(input: readonly number[], output: readonly number[]): boolean {
  const [one = [], other = []] = [input, output].map((shape) => shape.filter((size) => size !== 1))
  if (one.length > 1 && other.length > 1) return one.join() === other.join()
  const count = (shape: readonly number[]): number => shape.reduce((product, size) => product * size, 1)
  return count(one) === count(other)
}

/** The shapes are those of one sample. */
export function layoutMismatchError(
  name: string,
  output: readonly number[],
  input: readonly (number | string)[],
): ModelError {
  return new ModelError(
    `reconstruct needs an output with the shape of the input, [${['batch', ...input].join(', ')}]; ` +
      `output ${quote(name)} is [${['batch', ...output].join(', ')}]`,
  )
}

function getReconstructedInput(inputs: readonly ValueInfo[]): ValueInfo {
  const [input] = inputs
  if (!input || inputs.length > 1)
    throw new ModelError(`the model has ${inputs.length} inputs; reconstruct requires exactly one`)
  if (input.type !== 'float32')
    throw new ModelError(
      `cannot reconstruct input ${quote(input.name)}: it is ${input.type}, expected float32`,
    )
  if (findBatchAxes(inputs)[0] !== 0)
    throw new ModelError(`cannot reconstruct input ${quote(input.name)}: export it with the batch first`)
  return input
}

/** Picks the first output that fits. Shapes that the file leaves open are checked when a campaign compiles. */
function chooseOutput(outputs: readonly ValueInfoProto[], input: ValueInfo): string {
  const sample = input.shape.slice(1)
  const found = outputs.find((output) => {
    const shape = getSampleShape(output)
    const isOpen = !shape || sample.some((size) => typeof size === 'string')
    return isOpen || isSameLayout(sample.map(Number), shape)
  })
  if (found) return found.name
  const [first] = outputs
  if (!first) throw new ModelError('reconstruct needs a float32 output besides the loss; the model has none')
  throw layoutMismatchError(first.name, getSampleShape(first) ?? [], sample)
}

function getSampleShape({ type }: ValueInfoProto): number[] | undefined {
  const dims = type?.value.case === 'tensorType' ? type.value.value.shape?.dim : undefined
  const sizes = dims?.slice(1).map(({ value }) => (value.case === 'dimValue' ? Number(value.value) : -1))
  return sizes?.every((size) => size > 0) ? sizes : undefined
}

function buildScoreNodes(input: string, output: string, opset: number): Node[] {
  const error = 'tributary.error'
  const squared = 'tributary.squared_error'
  const axes = 'tributary.score_axes'
  return [
    operator('Flatten', [input], TARGET),
    operator('Flatten', [output], RECONSTRUCTION),
    operator('Sub', [RECONSTRUCTION, TARGET], error),
    operator('Mul', [error, error], squared),
    ...(opset < AXES_AS_INPUT
      ? [operator('ReduceMean', [squared], ANOMALY_SCORE, { axes: ints([1]), keepdims: int(0) })]
      : [
          constant(axes, int64Tensor([1])),
          operator('ReduceMean', [squared, axes], ANOMALY_SCORE, { keepdims: int(0) }),
        ]),
  ]
}
