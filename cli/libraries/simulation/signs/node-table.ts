// What the signs look at: one node's rows as its reader returned them, and the samples that they became.
import type { SampleTable } from '#data-readers/read.ts'
import { expandArrays } from '#data-readers/table/arrays.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import type { Rows } from '#data-readers/table/table.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'

export interface NodeTable {
  readonly node: string
  readonly dataset: NodeDataset
  readonly rows: Rows
  readonly samples: SampleTable
}

export interface Column {
  /** Names the column in a message. */
  readonly title: string
  readonly isLabel: boolean
  /** The values are the indices of classes or categories. */
  readonly hasClasses: boolean
  /** NaN is a missing value. */
  readonly get: (row: number) => number
}

/** Omits the elements of arrays, such as pixels and padded lists, which are no measurements of their own. */
export function listColumns({ dataset, rows }: NodeTable): Column[] {
  const elements = new Set([...(rows.arrays?.values() ?? [])].flat())
  const describe = (values: Float32Array, names: readonly string[], isLabel: boolean): Column[] =>
    names.flatMap((name, place) => {
      if (elements.has(name) || name === '' || values.length !== rows.rows * names.length) return []
      const hasClasses = (isLabel ? dataset.labelClasses : dataset.featureCategories?.[name]) !== undefined
      const title = `column ${quote(name)}`
      const width = names.length
      return [{ title, isLabel, hasClasses, get: (row) => values[row * width + place] as number }]
    })
  return [
    ...describe(rows.features, rows.featureColumns, false),
    ...describe(rows.labels, expandArrays(dataset.labelColumns, rows.arrays), true),
  ]
}
