// Describes a data source (files, a sensor or sites) in the form that `init` needs to choose the columns' roles.
import type { ColumnTable } from '#data-readers/cells/table.ts'
import { sumBy } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import { type DatasetFields, type Decision, note, type Remark, setFields, warn } from '../decisions.ts'
import type { Order } from './order.ts'
import { type Profile, profileColumns, type RowProfile } from './profile.ts'
import type { Target } from './target.ts'

export interface ProfiledSource {
  /** The number of rows of each node. */
  readonly nodes: ReadonlyMap<string, number>
  /** The columns. They include their cells (RowProfile), except from sites, which report only statistics. */
  readonly columns: readonly Profile[]
  /** The time and group columns. Required if the source has no rows from which to infer them. */
  readonly order?: Order | undefined
  /** Set if the label is not one of the columns, as with `--events`. */
  readonly target?: Target | undefined
  /** The number of rows from which the profiles were computed, including rows of the test set. */
  readonly examinedRows: number
  /** Whether the data may have missing values that the profiles do not show, as when only the first rows were read. */
  readonly mayLack: boolean
  /** Whether the rows are only a short recording of a sensor, which will collect more before training. */
  readonly isExcerpt?: boolean
  /** Returns the advice to print if nodes spell a column's values differently, such as "M" and "male". */
  readonly adviseMapping?: (column: string) => string
  /** The settings and remarks that resulted from reading the source. */
  readonly decisions: readonly Decision[]
}

export interface RowSource extends ProfiledSource {
  readonly columns: readonly RowProfile[]
}

export interface Tables {
  readonly nodes: ReadonlyMap<string, ColumnTable>
  readonly test?: ColumnTable | undefined
  /** The fields of the data set that tell nodes where the data is, such as `hostPath`. */
  readonly location: DatasetFields
}

const MAX_NAMES = 10

export function profileTables(data: Tables): RowSource {
  const tables = [...data.nodes.values(), ...(data.test ? [data.test] : [])]
  return {
    nodes: new Map([...data.nodes].map(([name, { rows }]) => [name, rows])),
    columns: profileColumns([...data.nodes.values()], data.test),
    examinedRows: sumBy(tables, ({ rows }) => rows),
    mayLack: tables.some(({ isPartial }) => isPartial),
    decisions: [
      ...setFields('dataset', data.location),
      ...tables.flatMap(({ notes = [] }) => notes.map((text) => note('files', text))),
      ...warnOfPartialReads(data),
    ],
  }
}

function warnOfPartialReads({ nodes, test }: Tables): Remark[] {
  const all = [...nodes, ['the test set', test] as const]
  const partial = all.flatMap(([name, table]) => (table?.isPartial ? `${table.rows} of ${name}` : []))
  if (partial.length === 0) return []
  return [
    warn('files', `only the first rows were read (${formatList(partial, MAX_NAMES)})`, {
      choice: 'a category or class may be missing',
      flag: 'tributary check reads the rest, and warns of signs of wrong data',
    }),
  ]
}
