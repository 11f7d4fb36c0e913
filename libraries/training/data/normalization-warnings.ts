/* Finds image normalization that is valid but almost certainly a mistake. Such a model trains badly without an error. */
import type { Node } from '../graph/graph.ts'
import { PIXEL_DIVISOR, PIXEL_MEANS, PIXEL_STDS } from '../onnx/proto/scale-names.ts'
import type { Model } from '../onnx/read.ts'
import { parseDescription } from './data-description.ts'
import { formatEntry, type InputTarget, selectInputs } from './input-target.ts'
import { listInputs } from './inputs.ts'
import { type Normalization, readNormalization } from './media-input.ts'
import { readConstant } from './stored-scales.ts'

const ADDED = new Set<string>([PIXEL_DIVISOR, PIXEL_MEANS, PIXEL_STDS])
const KEEPS_VALUES = new Set(['Identity', 'Cast', 'Transpose', 'Reshape'])
const ARITHMETIC = new Set(['Add', 'Sub', 'Mul', 'Div'])
/** Dividing by this much or more turns bytes into fractions: 127.5 and 255 are usual. */
const BYTE_DIVISOR = 100

/** Takes a model to which `withMediaInput` has added its nodes. Returns nothing for any other. */
export function warnAboutNormalization(model: Model): string[] {
  const declared = readNormalization(model)
  if (!declared) return []
  const entries = listInputs(parseDescription(model.dataDescription))
  const index = Math.max(
    0,
    entries.findIndex(({ image }) => image),
  )
  const { name, image: { bitDepth } = { bitDepth: 8 } } = entries[index] ?? {}
  return [
    ...warnAboutUnits(declared, 2 ** bitDepth - 1, { index }),
    ...warnAboutRepeat(model, declared, { index, name }),
  ]
}

function warnAboutUnits(
  { divideBy: [divisor = 1], mean, std }: Normalization,
  white: number,
  target: InputTarget,
): string[] {
  const brightest = white / divisor
  const has = `${formatEntry(target)}.image.mean is ${format(mean)}, but pixels range from 0 to ${format([brightest])} after division by ${format([divisor])}`
  if (mean.some((value) => value > brightest))
    return [`${has}; if mean and std are in raw pixel values, set divideBy: 1`]
  const areFractions = [...mean, ...std].every((value) => value > 0 && value < 1)
  return areFractions && brightest >= BYTE_DIVISOR
    ? [`${has}; if mean and std are for 0 to 1, as in torchvision, remove divideBy`]
    : []
}

function warnAboutRepeat(
  model: Model,
  { divideBy, mean, std }: Normalization,
  target: InputTarget,
): string[] {
  const own = listOwnSteps(model, target)
  const warnings: string[] = []
  if (divideBy[0] !== 1 && own.some((node) => getDivisor(model, node) >= BYTE_DIVISOR))
    warnings.push(
      `pixels are scaled twice, because the model divides its input too; set ${formatEntry(target)}.image.divideBy to 1`,
    )
  const isDeclared = mean.some((value) => value !== 0) || std.some((value) => value !== 1)
  if (isDeclared && own.some(({ op }) => op === 'Sub'))
    warnings.push(
      `pixels are normalized twice, because the model subtracts a mean from its input too; remove mean and std from ${formatEntry(target)}.image`,
    )
  return warnings
}

/** Returns the model's own arithmetic with constants between its input and its first layer. */
function listOwnSteps({ inputs, nodes }: Model, target: InputTarget): Node[] {
  const variables = new Set(inputs.map(({ name }) => name))
  const pixels = new Set(selectInputs(inputs, target).map(({ name }) => name))
  const steps: Node[] = []
  for (const node of nodes) {
    const read = node.inputs.filter((name) => variables.has(name))
    if (read.length === 0 || node.op === 'Shape') continue
    for (const name of node.outputs) variables.add(name)
    const isStep = ARITHMETIC.has(node.op) || KEEPS_VALUES.has(node.op)
    if (!isStep || read.length > 1 || !read.every((name) => pixels.has(name))) continue
    for (const name of node.outputs) pixels.add(name)
    steps.push(node)
  }
  return steps.filter((node) => pixels.has(node.inputs[0] ?? '') && !ADDED.has(node.inputs[1] ?? ''))
}

/** Returns NaN unless the node divides or multiplies by a stored constant. */
function getDivisor(model: Model, { op, inputs }: Node): number {
  if (op !== 'Div' && op !== 'Mul') return NaN
  const value = Number(readConstant(model, inputs[1] ?? '')[0])
  return op === 'Div' ? value : 1 / value
}

function format(values: readonly number[]): string {
  return values.map((value) => Number(value.toPrecision(6))).join(', ')
}
