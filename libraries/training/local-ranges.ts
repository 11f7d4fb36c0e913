// Locates the parameters that stay on a node. The hub and the nodes use this without loading the compiler.
import { elementCount, type TrainingManifest } from './manifest.ts'

/** The half-open interval [start, end). */
export interface Range {
  readonly start: number
  readonly end: number
}

/** Returns the ranges of the local parameters in the flat parameter vector, in ascending order. */
export function localRanges({ parameters }: Pick<TrainingManifest, 'parameters'>): Range[] {
  return parameters
    .filter(({ local }) => local)
    .map(({ offset, shape }) => ({ start: offset, end: offset + elementCount(shape) }))
}

/** Zeroes the given ranges. `start` is the offset of `values` within the full parameter vector. */
export function clearRanges(values: Float32Array, ranges: readonly Range[], start = 0): void {
  for (const range of ranges) {
    const first = Math.max(0, range.start - start)
    const end = Math.min(values.length, range.end - start)
    if (first < end) values.fill(0, first, end)
  }
}
