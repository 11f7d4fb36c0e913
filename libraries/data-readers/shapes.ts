// Compares the shape of a file's samples with the model's. Merging or splitting adjacent axes keeps every value in its
// place, so it is allowed. Axes in another order scramble the values, which matters unless the model only flattens them.
import { product } from '#util/sum.ts'
import { FLATTENED_INPUT } from '#training/flattened-name.ts'
import type { TrainingManifest } from '#training/manifest.ts'

import { inferArrayShape } from './table/arrays.ts'
import type { InputView } from './named-inputs.ts'
import type { SampleTable } from './read.ts'

type Shape = readonly number[]

interface ShapeProblem {
  /** True if the model would read the axes in the wrong order. Otherwise the reshape is unusual, but may be intended. */
  readonly isFatal: boolean
  readonly message: string
}

export function findFeatureProblem({ featureColumns, input, title }: InputView): ShapeProblem | undefined {
  const isFlattened = input.name.startsWith(FLATTENED_INPUT)
  const problem = compare('features', input.shape, () => inferArrayShape(featureColumns), isFlattened)
  return problem && { ...problem, message: title + problem.message }
}

export function findLabelProblem(table: SampleTable, { label }: TrainingManifest): ShapeProblem | undefined {
  return compare('labels', label.shape, () => table.labelShape ?? inferArrayShape(table.labelColumns))
}

export function formatShape(sample: Shape): string {
  return `[${['batch', ...sample].join(', ')}]`
}

function compare(
  kind: string,
  batch: Shape,
  getShape: () => Shape | undefined,
  isFlattened = false,
): ShapeProblem | undefined {
  const taken = squeeze(batch.slice(1))
  const shape = taken.length > 1 ? getShape() : undefined
  if (!shape || product(shape) !== product(taken) || isPlainReshape(squeeze(shape), taken)) return undefined
  const both = `its ${kind} have the shape ${formatShape(shape)}, the model takes ${formatShape(batch.slice(1))}`
  if (!isTransposed(squeeze(shape), taken))
    return {
      isFatal: false,
      message: `${both}; the values are read in row-major order: check that this is intended`,
    }
  if (isFlattened)
    return {
      isFatal: false,
      message: `${both}; it only flattens them, so it learns the file's order: clients must reshape their samples, not transpose them`,
    }
  const remedy =
    "transpose the data, as with numpy.moveaxis, or export the model for the data's order of axes"
  return { isFatal: true, message: `${both}: ${remedy}` }
}

function isPlainReshape(one: Shape, other: Shape): boolean {
  const ones = listBoundaries(one)
  const others = listBoundaries(other)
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
