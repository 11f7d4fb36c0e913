// Aggregates the nodes' data summaries in constant memory. The result is bit-identical for any order of nodes.
import type { ColumnStatistics } from '#training/data/learned-scales.ts'

import { PooledColumn } from './pooled-column.ts'
import { addSums, type ColumnSums, getSpread, NO_SUMS, toSums } from './sums.ts'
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

export interface AbsurdColumn {
  readonly node: string
  /** Index of the input column; undefined for the label. */
  readonly place: number | undefined
}

interface Totals {
  readonly measured: PooledColumn
  /** Gives the scale only if no node has measured the column, because its mean of 0 would distort theirs. */
  sparse: ColumnSums
}

const MAX_FLOAT32 = 3.5e38

export class SurveyAggregator {
  readonly #columns: Totals[]
  readonly #labels: Totals[]
  #classes: readonly number[]
  #nodes = 0
  #samples = 0

  constructor(columns: number, classes: number, labels = 0) {
    this.#columns = createTotals(columns)
    this.#labels = createTotals(labels)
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

  add({ samples, columns, classes, labels }: Summary, node = ''): void {
    if (samples === 0) return
    this.#nodes += 1
    this.#samples += samples
    addColumns(this.#columns, columns, node)
    addColumns(this.#labels, labels?.columns ?? [], node)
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

  /** The columns of single nodes that the means and deviations leave out. */
  listAbsurd(): AbsurdColumn[] {
    const labels = this.#labels.map((label) => [undefined, label] as const)
    return [...this.#columns.entries(), ...labels].flatMap(([place, { measured }]) =>
      measured.getSums().absurd.map((node) => ({ node, place })),
    )
  }
}

function createTotals(length: number): Totals[] {
  return Array.from({ length }, () => ({ measured: new PooledColumn(), sparse: NO_SUMS }))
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

function addColumns(totals: readonly Totals[], columns: readonly ColumnSummary[], node: string): void {
  for (const [index, column] of columns.entries()) {
    const total = totals[index]
    if (!total) continue
    if (column.sparse) total.sparse = addSums(total.sparse, toSums(fromSparse(column.sparse)))
    else total.measured.add(node, column)
  }
}

function toStatistics({ measured, sparse }: Totals): ColumnStatistics {
  const { all, sound } = measured.getSums()
  const scaling = all.count > 0 ? sound : sparse
  const { count, coarseNodes } = scaling
  return {
    count: all.count + sparse.count,
    missing: all.missing + sparse.missing,
    ...getSpread(scaling),
    ...(count > 0 && coarseNodes > 0 && { coarseNodes }),
  }
}
