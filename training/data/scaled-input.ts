/*
 * Prepends nodes that impute missing values (NaN) and compute (value − center) / width. The scales are constants in the
 * file, so training and every inference runtime use the same numbers.
 */
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { floatTensor, type Node, type ValueInfo, operator } from '../graph/graph.ts'
import { listDefinedValues } from '../onnx/proto/graph-values.ts'
import { constant, findInput, insertPreprocessing, replaceConstants } from './preprocessing.ts'
import { decodeModel, readModel } from '../onnx/read.ts'
import { elementCount } from '../manifest.ts'
import { CENTERS, SUBSTITUTES, WIDTHS } from '../onnx/proto/scale-names.ts'

/** Normalizes one input value. A model has one Scale for each value of a sample, in input order. */
export interface Scale {
  readonly center: number
  readonly width: number
  /** Replaces a missing value. If unset, NaN passes through. */
  readonly substitute?: number
}

/** Throws a ModelError if the number of scales differs from the model's input size. */
export function withScaledInput(bytes: Uint8Array, scales: readonly Scale[]): Uint8Array {
  const shape = getScaleShape(readModel(bytes).inputs, scales.length)
  const model = decodeModel(bytes)
  const { graph } = model
  const name = graph && findInput(graph)?.name
  if (!graph || name === undefined) throw new ModelError('the model has no input to scale')
  if (listDefinedValues(graph).includes(CENTERS))
    throw new ModelError("the model's input is already scaled; do not declare another scale")
  const scaled = `${name}.scaled`
  insertPreprocessing(name, model, scaled, buildScalingNodes(name, scaled, scales, shape))
  return toBinary(ModelProtoSchema, model)
}

/** Replaces the scales in a model produced by `withScaledInput`. */
export function replaceScales(bytes: Uint8Array, scales: readonly Scale[]): Uint8Array {
  const shape = getScaleShape(readModel(bytes).inputs, scales.length)
  return replaceConstants(bytes, buildScalingNodes('', '', scales, shape))
}

function buildScalingNodes(
  from: string,
  to: string,
  scales: readonly Scale[],
  shape: readonly number[],
): Node[] {
  const numbers = (name: string, valueOf: (scale: Scale) => number): Node =>
    constant(name, floatTensor(scales.map(valueOf), shape))
  const hasSubstitutes = scales.some(({ substitute }) => substitute !== undefined)
  const [missing, whole, centered] = [`${from}.missing`, `${from}.whole`, `${from}.centred`]
  return [
    numbers(CENTERS, ({ center }) => center),
    numbers(WIDTHS, ({ width }) => width),
    ...(hasSubstitutes
      ? [
          numbers(SUBSTITUTES, ({ substitute = Number.NaN }) => substitute),
          operator('IsNaN', [from], missing),
          operator('Where', [missing, SUBSTITUTES, from], whole),
        ]
      : []),
    operator('Sub', [hasSubstitutes ? whole : from, CENTERS], centered),
    operator('Div', [centered, WIDTHS], to),
  ]
}

/** Checks that the input matches the number of scales. Returns the input's shape with batch size 1. */
function getScaleShape(inputs: readonly ValueInfo[], count: number): number[] {
  const [input] = inputs
  if (!input || inputs.length > 1)
    throw new ModelError(
      `the model has ${inputs.length} inputs; scaled columns require exactly one. Label inputs do not count if only the output "loss" needs them`,
    )
  if (input.type !== 'float32')
    throw new ModelError(`cannot scale columns: the input has type ${input.type}, expected float32`)
  const sample = input.shape.slice(1).map(Number)
  const expected = elementCount(sample)
  if (expected === count) return [1, ...sample]
  const takes = Number.isNaN(expected) ? 'a variable number of values' : `${expected} values`
  const remedy = expected > count ? '; set size on columns that are arrays' : ''
  const columns = count === 1 ? '1 column' : `${count} columns`
  throw new ModelError(`spec.inputs names ${columns}; the model takes ${takes} per sample${remedy}`)
}
