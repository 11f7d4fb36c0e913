// What the choice of a table's groups needs, and what it decides.
import type { Proposal } from '../proposal.ts'
import type { Profile } from './profile.ts'

export interface GroupRequest {
  /** The value of `--group`. */
  readonly group?: string | undefined
  /** The columns of `--set groupBy`, of which `group` names only the first. */
  readonly givenGroups?: readonly Profile[] | undefined
  /** The number of nodes that each table is split into. */
  readonly nodes?: number | undefined
  /** Set if the nodes are parts of one table, where an identifier means the same everywhere. */
  readonly splitBy?: string | undefined
  readonly label?: Profile | undefined
  /** Whether the rows are sorted by time. */
  readonly isTimed: boolean
  /** With a guarantee, the groups are also the protected units. */
  readonly epsilon?: number | undefined
}

export interface Grouping extends Pick<Proposal, 'warnings' | 'doubt'> {
  /** Absent if single rows or the newest ones are held out. */
  readonly group?: Profile | undefined
  /** The columns that number subjects. */
  readonly omitted: readonly Profile[]
}
