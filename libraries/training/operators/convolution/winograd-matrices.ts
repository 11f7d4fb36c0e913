/* The Cook-Toom matrices of Winograd convolution, for transformed tiles of up to 6 × 6 elements. */

const POINTS = [0, 1, -1, 2, -0.5]

export type Matrix = readonly (readonly number[])[]

export interface Matrices {
  /** Tile transforms for the input [size, size], the kernel [size, taps] and the output gradient [size, tile]. */
  input: Matrix
  kernel: Matrix
  output: Matrix
}

/** `taps + tile - 1` must be at most 6. */
export function buildMatrices(taps: number, tile: number): Matrices {
  const points = POINTS.slice(0, taps + tile - 2)
  const others = points.map((point) => points.filter((other) => other !== point))
  const powers = (point: number, count: number): number[] =>
    Array.from({ length: count }, (_, power) => point ** power)
  const last = (count: number): number[] =>
    Array.from({ length: count }, (_, index) => (index === count - 1 ? 1 : 0))
  const scale = points.map((point, index) =>
    (others[index] ?? []).reduce((total, other) => total * (point - other), 1),
  )
  return {
    input: [...others.map((roots) => [...polynomialFromRoots(roots), 0]), polynomialFromRoots(points)],
    kernel: [
      ...points.map((point, index) => powers(point, taps).map((each) => each / (scale[index] ?? 1))),
      last(taps),
    ],
    output: [...points.map((point) => powers(point, tile)), last(tile)],
  }
}

/** Returns the coefficients, in ascending order, of the monic polynomial with these roots. */
function polynomialFromRoots(roots: readonly number[]): number[] {
  return roots.reduce(
    (polynomial, root) =>
      Array.from(
        { length: polynomial.length + 1 },
        (_, power) => (polynomial[power - 1] ?? 0) - root * (polynomial[power] ?? 0),
      ),
    [1],
  )
}

/** Returns the [size · tiles, extent] matrix that transforms all tiles along one axis. Padding columns are omitted. */
export function tileMatrix(
  input: Matrix,
  { extent, before, tiles, step }: { extent: number; before: number; tiles: number; step: number },
): Matrix {
  return input.flatMap((row) =>
    Array.from({ length: tiles }, (_, tile) =>
      Array.from({ length: extent }, (_, position) => row[position + before - tile * step] ?? 0),
    ),
  )
}

export function transposed(matrix: Matrix): Matrix {
  return (matrix[0] ?? []).map((_, column) => matrix.map((row) => row[column] ?? 0))
}

/** The Kronecker square, which applies the matrix along a tile's rows and columns at once. */
export function kronecker(matrix: Matrix): Matrix {
  return matrix.flatMap((a) => matrix.map((b) => a.flatMap((x) => b.map((y) => x * y))))
}
