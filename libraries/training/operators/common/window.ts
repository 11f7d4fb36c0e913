/* The sliding window of convolution and pooling in 1 to 3 dimensions, with auto_pad resolved to explicit pads. */
import type { Shape } from '../../graph/builder.ts'
import { type Attributes, ints, getInts, type Node, getString } from '../../graph/graph.ts'
import type { Emitter } from './operator.ts'

export interface Window {
  kernel: Shape
  strides: Shape
  dilations: Shape
  /** Padding before and after, for each spatial dimension. */
  before: Shape
  after: Shape
}

export interface Convolution {
  emitter: Emitter
  window: Window
  group: number
  /** [batch, group · inputs, …] */
  x: Shape
  /** [outputs, inputs, …kernel]. The outputs are divided equally among the groups. */
  w: Shape
  /** [batch, outputs, …windows] */
  y: Shape
}

/** `x` is the input shape and `y` the output shape. Both start with the batch and channel axes. */
export function getWindow(node: Node, kernel: Shape, shapes: { x: Shape; y: Shape }): Window {
  const ones = kernel.map(() => 1)
  const strides = getInts(node, 'strides') ?? ones
  const dilations = getInts(node, 'dilations') ?? ones
  const autoPad = getString(node, 'auto_pad', 'NOTSET')
  if (autoPad.startsWith('SAME')) {
    const total = samePadding({ kernel, strides, dilations }, shapes)
    return { kernel, strides, dilations, ...splitPadding(total, autoPad === 'SAME_UPPER') }
  }
  const given = autoPad === 'VALID' ? undefined : getInts(node, 'pads')
  const pads = given ?? [...kernel, ...kernel].map(() => 0)
  const rank = kernel.length
  return { kernel, strides, dilations, before: pads.slice(0, rank), after: pads.slice(rank) }
}

/** The window of the Conv that a ConvTranspose reverses. `x` is the ConvTranspose's output and `y` its input. */
export function getTransposedWindow(node: Node, kernel: Shape, { x, y }: { x: Shape; y: Shape }): Window {
  const ones = kernel.map(() => 1)
  const strides = getInts(node, 'strides') ?? ones
  const dilations = getInts(node, 'dilations') ?? ones
  const autoPad = getString(node, 'auto_pad', 'NOTSET')
  const given = getInts(node, 'output_shape') === undefined && autoPad === 'NOTSET'
  if (given || autoPad === 'VALID') {
    const pads = (given ? getInts(node, 'pads') : undefined) ?? [...kernel, ...kernel].map(() => 0)
    const rank = kernel.length
    return { kernel, strides, dilations, before: pads.slice(0, rank), after: pads.slice(rank) }
  }
  const extra = getInts(node, 'output_padding') ?? kernel.map(() => 0)
  const total = kernel.map((size, axis) => {
    const full = (at(y, axis + 2) - 1) * at(strides, axis) + (size - 1) * at(dilations, axis) + 1
    return Math.max(0, full + at(extra, axis) - at(x, axis + 2))
  })
  return { kernel, strides, dilations, ...splitPadding(total, autoPad === 'SAME_UPPER') }
}

function splitPadding(total: Shape, moreAfter: boolean): Pick<Window, 'before' | 'after'> {
  const less = total.map((size) => Math.floor(size / 2))
  const more = total.map((size) => Math.ceil(size / 2))
  return moreAfter ? { before: less, after: more } : { before: more, after: less }
}

/** Returns the total padding per axis that auto_pad SAME needs for its output size. */
function samePadding(
  { kernel, strides, dilations }: Pick<Window, 'kernel' | 'strides' | 'dilations'>,
  { x, y }: { x: Shape; y: Shape },
): number[] {
  return kernel.map((size, axis) => {
    const covered = (at(y, axis + 2) - 1) * at(strides, axis) + (size - 1) * at(dilations, axis) + 1
    return Math.max(0, covered - at(x, axis + 2))
  })
}

export function at(values: Shape, axis: number): number {
  return values[axis] ?? 0
}

/** ConvTranspose attributes that resize a gradient from `outputs` to `inputs`. Uncovered positions get 0. */
export function transposeAttributes(window: Window, outputs: Shape, inputs: Shape): Attributes {
  const { kernel, strides, dilations, before } = window
  const surplus = kernel.map((size, axis) => {
    const full = at(strides, axis) * (at(outputs, axis) - 1) + at(dilations, axis) * (size - 1) + 1
    return full - at(before, axis) - at(inputs, axis)
  })
  return {
    strides: ints(strides),
    dilations: ints(dilations),
    pads: ints([...before, ...surplus.map((size) => Math.max(0, size))]),
    output_padding: ints(surplus.map((size) => Math.max(0, -size))),
  }
}

export function validateSpatialRank(rank: number): string | undefined {
  if (rank >= 1 && rank <= 3) return undefined
  return `it has ${rank} spatial dimensions; supported are 1 to 3`
}

export function axesExcept(axis: number, rank: number): number[] {
  return Array.from({ length: rank }, (_, index) => index).filter((index) => index !== axis)
}

/** Returns the extent that all windows together cover along an axis, including padding. */
export function getExtent({ kernel, strides, dilations }: Window, y: Shape, axis: number): number {
  return (at(y, axis + 2) - 1) * at(strides, axis) + (at(kernel, axis) - 1) * at(dilations, axis) + 1
}

/** Lists all positions within these sizes in row-major order. */
export function listPositions(kernel: Shape): number[][] {
  return kernel.reduce<number[][]>(
    (outer, size) =>
      outer.flatMap((position) => Array.from({ length: size }, (_, next) => [...position, next])),
    [[]],
  )
}

/**
 * True if a convolution's input has at least 128 × 128 positions. The faster forms apply only to models with such an
 * input.
 */
export function isLargeImage(x: Shape): boolean {
  return x.length === 4 && at(x, 2) * at(x, 3) >= 128 * 128
}

export function readsLargeImage({ emitter, x }: Convolution): boolean {
  return emitter.hasLargeImages === true && isLargeImage(x)
}
