// Computes a node's response to a Statistics task. Everything that it returns has passed the disclosure rules.
import { sum, sumBy } from '#util/sum.ts'
import type { Statistics } from '../wire/generated/tributary.ts'
import { raiseFloor } from './held-floor.ts'
import { averageByPerson, findVisibleRows, type People } from './people.ts'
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
  readonly people?: People | undefined
  /** NaN marks a missing value. A category is its index, and an undeclared one is the number of categories. */
  getColumn(name: string): Float32Array
  /** For held values: the row in which each value of the column was read. */
  getOrigins?(name: string): Uint32Array | undefined
}

interface Values {
  readonly values: Float32Array
  readonly people?: People | undefined
}

interface Floors {
  /** The minimum number of rows. It is higher if rows repeat the same sensor reading; see held-floor.ts. */
  readonly rows: number
  readonly people: number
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
      const people = source.people && Float64Array.from(rows, (row) => source.people?.[row] ?? 0)
      return countColumn(
        column,
        { values: selectRows(values, rows), people },
        { rows: raiseFloor(floor, { count: rows.length, readingRows }), people: floor },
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
  const places = new Uint32Array(source.rows).map((_, row) => {
    const key = keys?.[row] ?? 0
    return members[key] ? key : members.length - 1
  })
  const isShown = findVisibleRows(places, source.people, floor)
  for (const [row, group] of places.entries()) if (isShown(row)) members[group]?.push(row)
  const sizes = suppressSmallCounts(
    members.map(({ length }) => length),
    floor,
  )
  return members.map((rows, group) => rows.slice(0, sizes[group]))
}

function selectRows(values: Float32Array, rows: readonly number[]): Float32Array {
  return new Float32Array(rows.length).map((_, index) => values[rows[index] ?? 0] ?? NaN)
}

function countColumn(column: RequestedColumn, all: Values, floors: Floors): ColumnCounts {
  const isPresent = (_: number, at: number): boolean => !Number.isNaN(all.values[at])
  const own = { values: all.values.filter(isPresent), people: all.people?.filter(isPresent) }
  const { values } = own
  const places = findCells(column, values)
  const cells = new Array<number>(countCells(column)).fill(0)
  const isShown = findVisibleRows(places, own.people, floors.people)
  for (const [row, cell] of places.entries()) if (isShown(row)) cells[cell] = (cells[cell] ?? 0) + 1
  const isVisible = (cell: number): boolean => (cells[cell] ?? 0) >= floors.rows
  const hasMoments =
    !column.categories &&
    !reveals(own, floors, listLocated(column, values, isVisible)) &&
    !revealsSmallBins(own, places, isVisible, floors)
  return {
    count: values.length,
    missing: all.values.length - values.length,
    ...(hasMoments ? computeMoments(values) : { summed: 0, mean: 0, squares: 0 }),
    cells: suppressSmallCounts(cells, floors.rows),
  }
}

/** Whether publishing the mean and standard deviation would reveal one row's value, or one person's average. */
function reveals({ values, people }: Values, floors: Floors, known?: Iterable<number>): boolean {
  if (isRevealing(values, floors.rows, known)) return true
  return people !== undefined && isRevealing(averageByPerson(values, people), floors.people)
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
function revealsSmallBins(
  { values, people }: Values,
  places: Uint32Array,
  isVisible: (cell: number) => boolean,
  floors: Floors,
): boolean {
  const firsts = new Map<number, number>()
  for (const [row, cell] of places.entries()) {
    const value = values[row] as number
    if (!firsts.has(cell)) firsts.set(cell, value)
    if (isVisible(cell) && value !== firsts.get(cell)) return false
  }
  const isHidden = (_: number, row: number): boolean =>
    row < places.length && !isVisible(places[row] as number)
  const hidden = { values: values.filter(isHidden), people: people?.filter(isHidden) }
  return hidden.values.length > 0 && reveals(hidden, floors)
}

function computeMoments(values: Float32Array): Pick<ColumnCounts, 'summed' | 'mean' | 'squares'> {
  const mean = sum(values) / values.length
  const squares = sumBy(values, (value) => (value - mean) ** 2)
  return { summed: values.length, mean, squares }
}

/** Returns each value's bin or category, or nothing if the column has neither. */
function findCells(column: RequestedColumn, values: Float32Array): Uint32Array {
  if (countCells(column) === 0) return new Uint32Array()
  // Values are float32, so 0.7 must be compared with the edge 0.7 rounded in the same way.
  const edges = column.binEdges?.map((edge) => Math.fround(edge))
  return new Uint32Array(values.length).map((_, row) => {
    const value = values[row] as number
    return edges ? findCell(edges, value) : value
  })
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
