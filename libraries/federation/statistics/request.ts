// The request of a Statistics task, and the layout of a node's response. Both sides derive the layout from the request.
import * as z from 'zod'

const Name = z.string().min(1).max(256)
const Categories = z.array(z.string().max(256)).min(2).max(128)

const RequestedColumn = z.object({
  name: Name,
  binEdges: z
    .array(z.number())
    .min(2)
    .max(129)
    .transform((edges) => edges.toSorted((a, b) => a - b))
    .optional(),
  categories: Categories.optional(),
})
export type RequestedColumn = z.output<typeof RequestedColumn>

export const StatisticsRequest = z.object({
  columns: z.array(RequestedColumn).min(1).max(64),
  groupBy: z.object({ column: Name, categories: Categories }).optional(),
  quantiles: z.array(z.number().gt(0).lt(1)).max(16).default([0.25, 0.5, 0.75]),
  /** Can only raise the floor that the DeviceProfile sets. */
  minCellCount: z.int().min(1).optional(),
})
export type StatisticsRequest = z.output<typeof StatisticsRequest>

/** A column within one group of rows. All fields add up across nodes, except `mean` and `squares`. */
export interface ColumnCounts {
  /** Values that are not missing, including the suppressed ones. */
  readonly count: number
  readonly missing: number
  /** Number of values that `mean` and `squares` cover. A node reports `count` or 0. */
  readonly summed: number
  readonly mean: number
  /** Sum of squared deviations from the mean. */
  readonly squares: number
  /** Bins: below the first edge, each bin, above the last edge. Categories: each category, then all others. */
  readonly cells: readonly number[]
}

/** Without groupBy, all rows form one group. Otherwise a last group has the rows of no declared category. */
export function countGroups({ groupBy }: StatisticsRequest): number {
  return groupBy ? groupBy.categories.length + 1 : 1
}

export function countCells({ binEdges, categories }: RequestedColumn): number {
  const declared = binEdges ?? categories
  return declared ? declared.length + 1 : 0
}
