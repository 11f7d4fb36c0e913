/*
 * Prepends nodes that impute missing values (NaN) and compute (value − center) / width. The scales are constants in the
 * file, so training and every inference runtime use the same numbers.
 */
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'

import { sumBy } from '#util/sum.ts'
import { ModelError } from '../errors.ts'
import { floatTensor, type Node, type ValueInfo, operator, quote } from '../graph/graph.ts'
import { listDefinedValues } from '../onnx/proto/graph-values.ts'
import {
  formatEntry,
  formatInputs,
  formatTarget,
  type InputTarget,
  LABEL_INPUTS,
  selectSampleInputs,
} from './input-target.ts'
import { constant, insertPreprocessing, replaceConstants } from './preprocessing.ts'
import { decodeModel, readModel } from '../onnx/read.ts'
import { elementCount } from '../manifest.ts'
import { CENTERS, getScaleName, SUBSTITUTES, WIDTHS } from '../onnx/proto/scale-names.ts'

/** Normalizes one input value. A model has one Scale for each value of a sample, in input order. */
export interface Scale {
  readonly center: number
  readonly width: number
  /** Replaces a missing value. If unset, NaN passes through. */
  readonly substitute?: number
}

/** One model input with the scales of its values. */
interface ScaledInput extends ValueInfo {
  /** For batch size 1. */
  readonly shape: number[]
  readonly scales: readonly Scale[]
  /** The number of inputs that the model has. */
  readonly inputs: number
}

/** Throws a ModelError if the number of scales differs from the size of the target's inputs. */
export function withScaledInput(
  bytes: Uint8Array,
  scales: readonly Scale[],
  target: InputTarget = {},
): Uint8Array {
  const parts = divideScales(readModel(bytes).inputs, scales, target)
  const model = decodeModel(bytes)
  const defined = model.graph ? listDefinedValues(model.graph) : []
  for (const part of parts.filter((each) => parts.length === 1 || each.scales.some(hasEffect))) {
    const { name, type, inputs } = part
    if (type !== 'float32') {
      throw new ModelError(
        `${formatEntry(target)}: cannot scale or impute columns: input ${quote(name)} has type ${type}, expected float32; ` +
          'remove scale and missing from its columns',
      )
    }
    if (defined.includes(getScaleName(CENTERS, name, inputs)))
      throw new ModelError(
        `${formatEntry(target)}: the model's input is already scaled; do not declare another scale`,
      )
    insertPreprocessing(name, model, `${name}.scaled`, buildScalingNodes(part))
  }
  return toBinary(ModelProtoSchema, model)
}

/** A scale that a survey will learn starts as the identity, but needs its nodes. */
function hasEffect(scale: Scale): boolean {
  return scale.center !== 0 || scale.width !== 1 || scale.substitute !== undefined || 'learnt' in scale
}

/** Replaces the scales in a model produced by `withScaledInput`. */
export function replaceScales(bytes: Uint8Array, scales: readonly Scale[], target: InputTarget): Uint8Array {
  return replaceConstants(
    bytes,
    divideScales(readModel(bytes).inputs, scales, target).flatMap(buildScalingNodes),
  )
}

function buildScalingNodes({ name: from, shape, scales, inputs }: ScaledInput): Node[] {
  const named = (base: string): string => getScaleName(base, from, inputs)
  const numbers = (base: string, valueOf: (scale: Scale) => number): Node =>
    constant(named(base), floatTensor(scales.map(valueOf), shape.length > 0 ? shape : [1]))
  const hasSubstitutes = scales.some(({ substitute }) => substitute !== undefined)
  const missing = `${from}.missing`
  const whole = `${from}.whole`
  const centered = `${from}.centred`
  return [
    numbers(CENTERS, ({ center }) => center),
    numbers(WIDTHS, ({ width }) => width),
    ...(hasSubstitutes
      ? [
          numbers(SUBSTITUTES, ({ substitute = Number.NaN }) => substitute),
          operator('IsNaN', [from], missing),
          operator('Where', [missing, named(SUBSTITUTES), from], whole),
        ]
      : []),
    operator('Sub', [hasSubstitutes ? whole : from, named(CENTERS)], centered),
    operator('Div', [centered, named(WIDTHS)], `${from}.scaled`),
  ]
}

function divideScales(
  all: readonly ValueInfo[],
  scales: readonly Scale[],
  target: InputTarget,
): ScaledInput[] {
  assertValueCount(all, scales.length, target)
  let end = 0
  return selectSampleInputs(all, target).map((input) => {
    const start = end
    end += elementCount(input.shape)
    return { ...input, scales: scales.slice(start, end), inputs: all.length }
  })
}

/** Throws unless the target's inputs take `count` values per sample. */
export function assertValueCount(all: readonly ValueInfo[], count: number, target: InputTarget): void {
  const inputs = selectSampleInputs(all, target)
  const expected = sumBy(inputs, ({ shape }) => elementCount(shape))
  if (expected === count) return
  const takes = Number.isNaN(expected) ? 'a variable number of values' : `${expected} values`
  const remedy = expected > count ? '; set size on columns that are arrays' : ''
  const labels = inputs.length > 1 ? `. It has the inputs ${formatInputs(inputs)}. ${LABEL_INPUTS}` : ''
  const columns = count === 1 ? '1 column' : `${count} columns`
  throw new ModelError(
    `${formatEntry(target)} names ${columns}; ${formatTarget(target)} takes ${takes} per sample${remedy}${labels}`,
  )
}
