// Aggregates the nodes' data summaries in constant memory. The result is bit-identical for any order of nodes.
import type { ColumnStatistics } from '#training/data/learned-scales.ts'

import { toFixedPoint, ratio, SCALE_BITS } from './fixed-point.ts'
import type { ColumnSummary, SparseColumn, Summary } from './summary.ts'

export interface Statistics {
  /** Number of nodes that reported any samples. */
  readonly nodes: number
  readonly samples: number
  readonly columns: ColumnStatistics[]
  readonly classes: number[]
  /** Present only if the survey asks for labels. */
  readonly labels?: { readonly columns: ColumnStatistics[] } | undefined
}

/** Exact fixed-point sums of the values and of their squares. */
interface Sums {
  count: bigint
  values: bigint
  squares: bigint
  missing: number
  coarseNodes: number
}

interface ColumnSums {
  readonly measured: Sums
  /** Gives the scale only if no node has measured the column, because its mean of 0 would distort theirs. */
  readonly sparse: Sums
}

const MAX_FLOAT32 = 3.5e38

export class SurveyAggregator {
  readonly #columns: ColumnSums[]
  readonly #labels: ColumnSums[]
  #classes: readonly number[]
  #nodes = 0
  #samples = 0

  constructor(columns: number, classes: number, labels = 0) {
    this.#columns = createSums(columns)
    this.#labels = createSums(labels)
    this.#classes = new Array<number>(classes).fill(0)
  }

  /** Returns an error message if the summary is invalid. */
  validate({ samples, columns, classes, labels }: Summary): string | undefined {
    if (samples === 0) return undefined
    if (columns.length !== this.#columns.length)
      return `it reports ${columns.length} columns; the model has ${this.#columns.length}`
    if (classes.length !== this.#classes.length)
      return `it reports ${classes.length} classes; the model has ${this.#classes.length}`
    const labelColumns = labels?.columns ?? []
    if (labelColumns.length !== this.#labels.length)
      return `it reports statistics of ${labelColumns.length} labels; the model needs ${this.#labels.length}: upgrade the training pod's image`
    if (!labelColumns.every(isValid)) return 'it reports invalid statistics for the label'
    const invalidIndex = columns.findIndex((column) => !isValid(column))
    return invalidIndex < 0 ? undefined : `it reports invalid statistics for column ${invalidIndex + 1}`
  }

  add({ samples, columns, classes, labels }: Summary): void {
    if (samples === 0) return
    this.#nodes += 1
    this.#samples += samples
    addColumns(this.#columns, columns)
    addColumns(this.#labels, labels?.columns ?? [])
    this.#classes = this.#classes.map((sum, index) => sum + (classes[index] ?? 0))
  }

  statistics(): Statistics {
    return {
      nodes: this.#nodes,
      samples: this.#samples,
      columns: this.#columns.map(toStatistics),
      classes: [...this.#classes],
      ...(this.#labels.length > 0 && { labels: { columns: this.#labels.map(toStatistics) } }),
    }
  }
}

function createSums(length: number): ColumnSums[] {
  const empty = { count: 0n, values: 0n, squares: 0n, missing: 0, coarseNodes: 0 }
  return Array.from({ length }, () => ({ measured: { ...empty }, sparse: { ...empty } }))
}

function fromSparse({ count, missing, magnitude }: SparseColumn): ColumnSummary {
  return { count, missing, mean: 0, squares: count * magnitude ** 2, coarse: true }
}

function isValid({ count, mean, squares, missing, sparse }: ColumnSummary): boolean {
  return (
    count >= 0 &&
    missing >= 0 &&
    Math.abs(mean) <= MAX_FLOAT32 &&
    squares >= 0 &&
    squares <= MAX_FLOAT32 ** 2 * count &&
    (!sparse || isValid(fromSparse(sparse)))
  )
}

function addColumns(totals: readonly ColumnSums[], columns: readonly ColumnSummary[]): void {
  for (const [index, column] of columns.entries()) {
    const sums = totals[index]
    if (!sums) continue
    if (column.sparse) addColumn(sums.sparse, fromSparse(column.sparse))
    else addColumn(sums.measured, column)
  }
}

function addColumn(sums: Sums, { count, mean, squares, missing, coarse }: ColumnSummary): void {
  const number = BigInt(count)
  const fixedMean = toFixedPoint(mean)
  sums.count += number
  sums.missing += missing
  if (coarse) sums.coarseNodes += 1
  sums.values += number * fixedMean
  sums.squares += (toFixedPoint(squares) << SCALE_BITS) + number * fixedMean * fixedMean
}

function toStatistics({ measured, sparse }: ColumnSums): ColumnStatistics {
  const { count, values, squares, coarseNodes } = measured.count > 0n ? measured : sparse
  const missing = measured.missing + sparse.missing
  if (count === 0n) return { count: 0, mean: 0, deviation: 0, missing }
  const variance = ratio(squares * count - values * values, (count * count) << (2n * SCALE_BITS))
  return {
    count: Number(measured.count + sparse.count),
    missing,
    mean: ratio(values, count << SCALE_BITS),
    deviation: Math.sqrt(variance),
    ...(coarseNodes > 0 && { coarseNodes }),
  }
}
