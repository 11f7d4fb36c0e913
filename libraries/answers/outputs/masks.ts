// Reduces the output of a segmentation model to one class per pixel, and compares such masks.
import type { DataDescription } from '#training/data/data-description.ts'
import { listInputs } from '#training/data/inputs.ts'

import type { TensorValue } from '../tensors.ts'

/** A pixel with a NaN score. It matches no class. */
export const NO_CLASS = -1
/** A pixel of a label that has one of the EdgeModel's ignored values. */
export const IGNORED = -2
/** Two masks match if at most this share of their pixels differs. */
const TOLERANCE = 0.05

export interface MaskLayout {
  readonly height: number
  readonly width: number
  /** Scores per pixel. A single score is that of the second class. */
  readonly scores: number
  readonly isChannelsLast: boolean
}

/** Returns undefined unless the output has class scores for each pixel of the model's input image. */
export function findMaskLayout(
  { type, shape }: Pick<TensorValue, 'type' | 'shape'>,
  data: DataDescription,
): MaskLayout | undefined {
  const { classes, threshold } = data
  const image = listInputs(data).find((input) => input.image)?.image
  if (!image || !classes || !type.startsWith('float')) return undefined
  const { height, width } = image
  const axes = shape.slice(1).join()
  for (const scores of threshold === undefined ? [classes.length] : [classes.length, 1]) {
    const isFirst =
      axes === [scores, height, width].join() || (scores === 1 && axes === [height, width].join())
    if (isFirst || axes === [height, width, scores].join())
      return { height, width, scores, isChannelsLast: !isFirst }
  }
  return undefined
}

/** Returns the class indices as [samples, height, width]. */
export function toMask({ data }: TensorValue, layout: MaskLayout, threshold = 0): Int16Array {
  const { height, width, scores, isChannelsLast } = layout
  const values = data as Float32Array
  const pixels = height * width
  const stride = isChannelsLast ? 1 : pixels
  const mask = new Int16Array(values.length / scores)
  for (let at = 0; at < mask.length; at++) {
    const first = isChannelsLast ? at * scores : (at - (at % pixels)) * scores + (at % pixels)
    mask[at] =
      scores === 1
        ? toBinaryClass(values[first] as number, threshold)
        : findBest(values, first, stride, scores)
  }
  return mask
}

function toBinaryClass(probability: number, threshold: number): number {
  return Number.isNaN(probability) ? NO_CLASS : Number(probability > threshold)
}

function findBest(values: Float32Array, first: number, stride: number, count: number): number {
  let best = 0
  let highest = -Infinity
  for (let index = 0; index < count; index++) {
    const score = values[first + index * stride] as number
    if (Number.isNaN(score)) return NO_CLASS
    if (score <= highest) continue
    highest = score
    best = index
  }
  return best
}

/** Compares the masks of one sample. Masks of different sizes never match. */
export function masksMatch(one: Int16Array, other: Int16Array): boolean {
  let counted = 0
  let different = 0
  for (let at = 0; at < one.length; at++) {
    if (one[at] === IGNORED) continue
    counted++
    if (one[at] !== other[at] || one[at] === NO_CLASS) different++
  }
  return one.length === other.length && different <= TOLERANCE * counted
}
