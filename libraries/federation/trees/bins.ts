// The ranges that a feature's values are counted in. Round 1 counts on a fine grid that depends only on the survey. The
// hub then joins its cells into bins, or divides crowded ones evenly, so no threshold is a node's own value.
import { sum } from '#util/sum.ts'
import type { Forest } from './forest.ts'
import type { TreeShape } from './shape.ts'

export const GRID_CELLS = 1024
/** Half of the cells are evenly spaced within this many deviations of the mean. */
const DEVIATIONS = 4
/** The others grow by this factor, 2^(1/8), on both sides of zero. They resolve skewed columns and long tails. */
const GROWTH = 1.0905077326652577
/** The first of them ends at this share of the column's magnitude, and the last at about 1,000 times the magnitude. */
const SMALLEST = 2 ** -22
/** A larger one may come from a marker such as the largest float32, and the cells would then miss all real values. */
const MAX_MAGNITUDE = 2 ** 20
/** A cell with more than this share of a column's values is crowded. */
const CROWDED = 1 / 8

export interface Bins extends Pick<Forest, 'starts' | 'edges'> {
  /** See HistogramJob. A feature has one more bin than edges, and then the bin of its missing values. */
  readonly offsets: Int32Array
}

/** Returns the bins in which the next round counts. */
export function getBins({ features }: TreeShape, forest: Forest): Bins {
  if (forest.leaves.length > 0) return withOffsets(forest)
  const { spreads } = forest
  return joinEdges(
    features.map(({ categories }, feature) =>
      categories === undefined
        ? buildGrid(spreads[2 * feature] ?? 0, spreads[2 * feature + 1] ?? 1)
        : Float32Array.from({ length: categories - 1 }, (_, index) => index + 0.5),
    ),
  )
}

export function joinEdges(lists: readonly Float32Array[]): Bins {
  const starts = new Int32Array(lists.length + 1)
  lists.forEach(({ length }, feature) => (starts[feature + 1] = (starts[feature] ?? 0) + length))
  const edges = new Float32Array(starts.at(-1) ?? 0)
  lists.forEach((list, feature) => edges.set(list, starts[feature]))
  return withOffsets({ starts, edges })
}

function withOffsets({ starts, edges }: Pick<Forest, 'starts' | 'edges'>): Bins {
  return { starts, edges, offsets: starts.map((start, feature) => start + 2 * feature) }
}

export const getEdges = (
  { starts, edges }: Pick<Forest, 'starts' | 'edges'>,
  feature: number,
): Float32Array => edges.subarray(starts[feature], starts[feature + 1])

/** Uses only the four basic operations, so that the hub and all nodes get the same bits. */
function buildGrid(mean: number, deviation: number): Float32Array {
  const half = GRID_CELLS / 2
  // The survey knows nothing of a column that each node has too few values of. All its cells are then logarithmic.
  const magnitude = deviation > 0 ? Math.min(Math.abs(mean) + deviation, MAX_MAGNITUDE) : 1
  const edges = Array.from(
    { length: deviation > 0 ? half - 1 : 1 },
    // The shift keeps edges off the mean and other round values, which a float32 may miss by one bit.
    (_, index) => mean + deviation * DEVIATIONS * ((2 * index + 2.381966) / half - 1),
  )
  for (let edge = magnitude * SMALLEST; edges.length < GRID_CELLS - 1; edge *= GROWTH) edges.push(edge, -edge)
  return Float32Array.from(new Set(edges.map(Math.fround).filter(Number.isFinite))).sort()
}

/**
 * A few extreme values inflate the deviation, and the other rows then crowd into a few wide cells. Returns edges that
 * divide such cells evenly, at most `spare` of them. They depend only on the grid and on the number of rows.
 */
export function divideCrowdedCells(
  counts: readonly number[],
  grid: Float32Array,
  deviation: number,
  spare: number,
): number[] {
  const total = sum(counts)
  const crowded = counts.flatMap((count, cell) => {
    const low = grid[cell - 1] ?? NaN
    const width = (grid[cell] ?? NaN) - low
    // Such a cell most likely has a single value, like 0 or 1, and more bins would only cost bytes.
    const isWholeNumber = width < 1 && Math.ceil(low) < low + width && deviation < GRID_CELLS / 4 / DEVIATIONS
    return count > CROWDED * total && width > 0 && !isWholeNumber ? [{ count, low, width }] : []
  })
  return crowded.flatMap(({ count, low, width }) => {
    const length = Math.floor((spare * count) / total)
    return Array.from({ length }, (_, index) => Math.fround(low + (width * (index + 1)) / (length + 1)))
  })
}

/**
 * Returns the indices of the grid's edges that divide the counted rows into about equal bins. Every bin has at least
 * `minLeafRows` rows, and an edge lies in the middle of the empty cells between two bins.
 */
export function chooseEdges(counts: readonly number[], { bins, minLeafRows }: TreeShape): number[] {
  const occupied = counts.flatMap((count, cell) => (count > 0 ? [{ count, cell }] : []))
  const chosen: number[] = []
  let remaining = sum(counts)
  let inBin = 0
  occupied.forEach(({ count, cell }, index) => {
    inBin += count
    remaining -= count
    const next = occupied[index + 1]
    const binsLeft = bins - chosen.length
    if (!next || binsLeft < 2 || Math.min(inBin, remaining) < minLeafRows) return
    const share = (inBin + remaining) / binsLeft
    // A frequent value gets a bin of its own, and so does every value if there are few.
    if (inBin < share && next.count < share && occupied.length - index > binsLeft) return
    chosen.push(Math.floor((cell + next.cell - 1) / 2))
    inBin = 0
  })
  return chosen
}
