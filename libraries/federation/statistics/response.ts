// Encodes, validates and decodes a node's response: one vector per reported group and column, plus the row count.
import { sum } from '#util/sum.ts'
import type { Statistic, Statistics } from '../wire/generated/tributary.ts'
import { type ColumnCounts, type StatisticsRequest, countCells, countGroups } from './request.ts'

export interface NodeCounts {
  /** All rows, including those of suppressed groups. */
  readonly rows: number
  /** Indexed by group, then by column. A suppressed or empty group is undefined. */
  readonly groups: readonly (readonly ColumnCounts[] | undefined)[]
}

const ROWS = 'rows'
const HEADER_LENGTH = 5
const MAX_ROWS = 1e9
/** Values are float32, so these bounds hold for any data, and sums over all nodes stay finite. */
const MAX_MEAN = 4e38
const MAX_SQUARES = 1e90

const toKey = (group: number, column: number): string => `${group}.${column}`
const toStatistic = (values: number[]): Statistic => ({ length: values.length, indices: [], values })
const isCount = (value: number): boolean => Number.isInteger(value) && value >= 0 && value <= MAX_ROWS

export function encodeCounts({ rows, groups }: NodeCounts): Statistics {
  const vectors = groups.flatMap((columns = [], group) =>
    columns.map(({ count, missing, summed, mean, squares, cells }, column): [string, Statistic] => [
      toKey(group, column),
      toStatistic([count, missing, summed, mean, squares, ...cells]),
    ]),
  )
  return { values: { [ROWS]: toStatistic([rows]), ...Object.fromEntries(vectors) }, withheld: '' }
}

/** @param statistics a response that passed validateColumnStatistics */
export function decodeCounts(request: StatisticsRequest, { values }: Statistics): NodeCounts {
  const groups = Array.from({ length: countGroups(request) }, (_, group) =>
    values[toKey(group, 0)]
      ? request.columns.map((_column, column) => decodeColumn(values[toKey(group, column)]?.values ?? []))
      : undefined,
  )
  return { rows: values[ROWS]?.values[0] ?? 0, groups }
}

function decodeColumn(vector: readonly number[]): ColumnCounts {
  const [count = NaN, missing = NaN, summed = NaN, mean = NaN, squares = NaN, ...cells] = vector
  return { count, missing, summed, mean, squares, cells }
}

/** Returns an error message if the response does not match the request. */
export function validateColumnStatistics(
  request: StatisticsRequest,
  statistics: Statistics | undefined,
): string | undefined {
  if (!statistics) return 'the response has no statistics'
  const { rows, groups } = decodeCounts(request, statistics)
  const lengths = new Map([[ROWS, 1]])
  for (const [group, columns] of groups.entries())
    for (const [index, column] of (columns ? request.columns : []).entries())
      lengths.set(toKey(group, index), HEADER_LENGTH + countCells(column))
  const vectors = Object.entries(statistics.values)
  const fits = ([key, { indices, values }]: [string, Statistic]): boolean =>
    indices.length === 0 && values.length === lengths.get(key)
  if (vectors.length !== lengths.size || !vectors.every(fits))
    return 'the statistics do not have the requested columns, groups and bins'
  const reported = groups.filter((columns) => columns !== undefined)
  const isConsistent =
    isCount(rows) &&
    reported.flat().every(isValidColumn) &&
    reported.every((columns) => new Set(columns.map(countRows)).size === 1) &&
    sum(reported.map(([first]) => countRows(first))) <= rows
  return isConsistent ? undefined : 'the statistics have counts that are invalid or do not add up'
}

function isValidColumn({ count, missing, summed, mean, squares, cells }: ColumnCounts): boolean {
  const hasValidMoments = Math.abs(mean) <= MAX_MEAN && squares >= 0 && squares <= MAX_SQUARES
  return (
    hasValidMoments &&
    [count, missing, summed, ...cells].every(isCount) &&
    Math.max(summed, sum(cells)) <= count
  )
}

export const countRows = (column: ColumnCounts | undefined): number =>
  column ? column.count + column.missing : 0
