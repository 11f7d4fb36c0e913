// What the choice of a table's groups needs, and what it decides.
import type { Remark } from '../decisions.ts'
import type { RowProfile } from './profile.ts'

export interface GroupRequest {
  /** The value of `--group`. */
  readonly group?: string | undefined
  /** The columns of `--set groupBy`, of which `group` names only the first. */
  readonly givenGroups?: readonly RowProfile[] | undefined
  /** The number of nodes that each table is split into. */
  readonly nodes?: number | undefined
  /** Set if the nodes are parts of one table, where an identifier means the same everywhere. */
  readonly splitBy?: string | undefined
  readonly label?: RowProfile | undefined
  /** Whether the rows are sorted by time. */
  readonly isTimed: boolean
  /** With a guarantee, the groups are also the protected units. */
  readonly epsilon?: number | undefined
}

export interface Grouping {
  /** Absent if single rows or the newest ones are held out. */
  readonly group?: RowProfile | undefined
  /** The columns that number subjects. */
  readonly omitted: readonly RowProfile[]
  readonly warnings: readonly Remark[]
  /** Says that the group is a guess, unless the user is asked about its role anyway. */
  readonly guess?: Remark | undefined
}
