// The request and result types for choosing the column that groups a table's rows, such as a patient ID.
import type { Remark } from '../decisions.ts'
import type { RowProfile } from './profile.ts'

export interface GroupRequest {
  /** The value of `--group`. */
  readonly group?: string | undefined
  /** All columns that the user named in `--set groupBy`. In that case, `group` is the first of them. */
  readonly givenGroups?: readonly RowProfile[] | undefined
  /** The number of nodes that each table is split into. */
  readonly nodes?: number | undefined
  /** Set if the nodes are parts of one table, where an identifier means the same everywhere. */
  readonly splitBy?: string | undefined
  readonly label?: RowProfile | undefined
  /** Whether the rows are sorted by time. */
  readonly isTimed: boolean
  /** The value of `--epsilon`. If set, differential privacy must protect all rows of a group together. */
  readonly epsilon?: number | undefined
}

export interface Grouping {
  /** Absent if single rows or the newest ones are held out. */
  readonly group?: RowProfile | undefined
  /** The columns that hold the subjects' IDs, and so should not become inputs. */
  readonly omitted: readonly RowProfile[]
  readonly warnings: readonly Remark[]
  /** The remark that `group` was guessed. `init` omits this remark if it asks the user about the column. */
  readonly guess?: Remark | undefined
}
