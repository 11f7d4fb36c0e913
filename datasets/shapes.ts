// Compares the shape of a file's samples with the model's. Merging or splitting adjacent axes keeps every value in its
// place, so it is allowed. Axes in another order would scramble the values.
import { inferArrayShape } from './table/arrays.ts'
import type { Table } from './read.ts'

type Shape = readonly number[]

interface ShapeProblem {
  /** True if the axes are in another order. Otherwise the reshape is unusual, but may be intended. */
  readonly isFatal: boolean
  readonly message: string
}

/** `input` and `label` are the model's shapes, including the batch axis. */
export function findShapeProblems(table: Table, input: Shape, label: Shape): ShapeProblem[] {
  return [
    compare('features', input, () => inferArrayShape(table.featureColumns)),
    compare('labels', label, () => table.labelShape ?? inferArrayShape(table.labelColumns)),
  ].filter((problem) => problem !== undefined)
}

export function formatShape(sample: Shape): string {
  return `[${['batch', ...sample].join(', ')}]`
}

function compare(kind: string, batch: Shape, getShape: () => Shape | undefined): ShapeProblem | undefined {
  const taken = squeeze(batch.slice(1))
  const shape = taken.length > 1 ? getShape() : undefined
  if (!shape || product(shape) !== product(taken) || isPlainReshape(squeeze(shape), taken)) return undefined
  const both = `its ${kind} have the shape ${formatShape(shape)}, the model takes ${formatShape(batch.slice(1))}`
  if (!isTransposed(squeeze(shape), taken))
    return {
      isFatal: false,
      message: `${both}; the values are read in row-major order: check that this is intended`,
    }
  const remedy =
    "transpose the data, as with numpy.moveaxis, or export the model for the data's order of axes"
  return { isFatal: true, message: `${both}: ${remedy}` }
}

function isPlainReshape(one: Shape, other: Shape): boolean {
  const [ones, others] = [listBoundaries(one), listBoundaries(other)]
  return ones.isSubsetOf(others) || others.isSubsetOf(ones)
}

/** Also detects a moved channel axis if the other axes are merged, as in [8, 8, 3] and [3, 64]. */
function isTransposed(one: Shape, other: Shape): boolean {
  const sort = (shape: Shape): string => shape.toSorted((a, b) => a - b).join()
  const rotations = [1, -1].map((by) => [...one.slice(by), ...one.slice(0, by)])
  return sort(one) === sort(other) || rotations.some((rotated) => isPlainReshape(rotated, other))
}

/** The running products of the axes. Merging two axes removes one of them. */
function listBoundaries(shape: Shape): Set<number> {
  return new Set(shape.map((_, axis) => product(shape.slice(0, axis + 1))))
}

function squeeze(shape: Shape): Shape {
  return shape.filter((size) => size !== 1)
}

function product(shape: Shape): number {
  return shape.reduce((all, size) => all * size, 1)
}
