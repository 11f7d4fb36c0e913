// Computes a node's response to a Statistics task. Everything that it returns has passed the disclosure rules.
import { sum, sumBy } from '#util/sum.ts'
import type { Statistics } from '../wire/generated/tributary.ts'
import { raiseFloor } from './held-floor.ts'
import {
  type ColumnCounts,
  type RequestedColumn,
  type StatisticsRequest,
  countCells,
  countGroups,
} from './request.ts'
import { encodeCounts } from './response.ts'
import { isRevealing, suppressSmallCounts } from './suppress.ts'

export interface ColumnSource {
  readonly rows: number
  /** NaN marks a missing value. A category is its index, and an undeclared one is the number of categories. */
  getColumn(name: string): Float32Array
  /** For held values: the row in which each value of the column was read. */
  getOrigins?(name: string): Uint32Array | undefined
}

/** @param profileFloor the DeviceProfile's minCellCount, which the request cannot lower */
export function countColumns(
  request: StatisticsRequest,
  source: ColumnSource,
  profileFloor: number,
): Statistics {
  const floor = Math.max(profileFloor, request.minCellCount ?? 1)
  const members = listGroupRows(request, source, floor)
  const columns = request.columns.map((column) => {
    const values = source.getColumn(column.name)
    const origins = source.getOrigins?.(column.name)
    return members.map((rows) => {
      const readingRows = origins && Uint32Array.from(rows, (row) => origins[row] ?? 0)
      return countColumn(
        column,
        selectRows(values, rows),
        raiseFloor(floor, { count: rows.length, readingRows }),
      )
    })
  })
  const groups = members.map((rows, group) =>
    rows.length === 0 ? undefined : columns.flatMap((byGroup) => byGroup[group] ?? []),
  )
  return encodeCounts({ rows: source.rows, groups })
}

/** Returns the reportable rows of each group. */
function listGroupRows(request: StatisticsRequest, source: ColumnSource, floor: number): number[][] {
  const members = Array.from({ length: countGroups(request) }, (): number[] => [])
  const keys = request.groupBy && source.getColumn(request.groupBy.column)
  for (let row = 0; row < source.rows; row++) (members[keys?.[row] ?? 0] ?? members.at(-1))?.push(row)
  const sizes = suppressSmallCounts(
    members.map(({ length }) => length),
    floor,
  )
  return members.map((rows, group) => rows.slice(0, sizes[group]))
}

function selectRows(values: Float32Array, rows: readonly number[]): Float32Array {
  return new Float32Array(rows.length).map((_, index) => values[rows[index] ?? 0] ?? NaN)
}

function countColumn(column: RequestedColumn, all: Float32Array, floor: number): ColumnCounts {
  const values = all.filter((value) => !Number.isNaN(value))
  const cells = fillCells(column, values)
  const located = listLocated(column, values, (cell) => (cells[cell] ?? 0) >= floor)
  const hasMoments =
    !column.categories && !isRevealing(values, floor, located) && !revealsSmallBins(column, values, floor)
  return {
    count: values.length,
    missing: all.length - values.length,
    ...(hasMoments ? computeMoments(values) : { summed: 0, mean: 0, squares: 0 }),
    cells: suppressSmallCounts(cells, floor),
  }
}

/** Returns the values in visible bins that are narrower than the deviation. The histogram shows about where they are. */
function listLocated(
  { binEdges }: RequestedColumn,
  values: Float32Array,
  isVisible: (cell: number) => boolean,
): Iterable<number> {
  if (!binEdges) return []
  const edges = binEdges.map((edge) => Math.fround(edge))
  const deviation = Math.sqrt(computeMoments(values).squares / values.length)
  return values.filter((value) => {
    const cell = findCell(edges, value)
    return isVisible(cell) && (edges[cell] ?? Infinity) - (edges[cell - 1] ?? -Infinity) < deviation
  })
}

/** If each visible bin has one distinct value, as with counts, subtracting them leaves the moments of the small bins. */
function revealsSmallBins({ binEdges }: RequestedColumn, values: Float32Array, floor: number): boolean {
  if (!binEdges) return false
  const edges = binEdges.map((edge) => Math.fround(edge))
  const bins = new Map<number, { count: number; readonly first: number; varies: boolean }>()
  for (const value of values) {
    const cell = findCell(edges, value)
    const bin = bins.get(cell) ?? { count: 0, first: value, varies: false }
    bin.count += 1
    bin.varies ||= value !== bin.first
    bins.set(cell, bin)
  }
  if ([...bins.values()].some(({ count, varies }) => count >= floor && varies)) return false
  const hidden = values.filter((value) => (bins.get(findCell(edges, value))?.count ?? 0) < floor)
  return hidden.length > 0 && isRevealing(hidden, floor)
}

function computeMoments(values: Float32Array): Pick<ColumnCounts, 'summed' | 'mean' | 'squares'> {
  const mean = sum(values) / values.length
  const squares = sumBy(values, (value) => (value - mean) ** 2)
  return { summed: values.length, mean, squares }
}

function fillCells(column: RequestedColumn, values: Float32Array): number[] {
  const cells = new Array<number>(countCells(column)).fill(0)
  if (cells.length === 0) return cells
  // Values are float32, so 0.7 must be compared with the edge 0.7 rounded in the same way.
  const edges = column.binEdges?.map((edge) => Math.fround(edge))
  for (const value of values) {
    const cell = edges ? findCell(edges, value) : value
    cells[cell] = (cells[cell] ?? 0) + 1
  }
  return cells
}

/** As in numpy.histogram, a bin includes its lower edge, and the last bin also includes its upper edge. */
function findCell(edges: readonly number[], value: number): number {
  if (value === edges.at(-1)) return edges.length - 1
  let low = 0
  let high = edges.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (value < (edges[middle] ?? 0)) high = middle
    else low = middle + 1
  }
  return low
}
