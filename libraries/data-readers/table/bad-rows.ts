// Lists the rows that a node would skip, or that would make it reject the file. See `keepsBadRows` in settings.ts.
import { type ColumnRole, lacksValue } from './columns.ts'
import { quote } from './diagnosis.ts'
import { isBlank } from './parse-cell.ts'
import { isFilter } from './row-filter.ts'

interface BadRow {
  /** May quote a cell, so it must not leave the machine. */
  readonly problem: string
  /** Set if the row belongs to no series: it is malformed or filtered, or lacks its time or group. */
  readonly isStray: boolean
}

/** Keyed by the row's index in its file's table. A row has only its first problem, unless a later one makes it a stray. */
export class BadRows extends Map<number, BadRow> {
  addLine(row: number, what: string): void {
    this.set(row, { problem: `the line ${what}`, isStray: true })
  }

  /** @param what the diagnosis, such as `is not a number` */
  addCell(row: number, role: ColumnRole, cell: string, what: string): void {
    const isStray = role.key !== undefined
    if (this.has(row) && (!isStray || this.get(row)?.isStray)) return
    // To a filter, a word such as Bad is a value.
    const isAbsent = isFilter(role) ? isBlank(cell) : lacksValue(cell, role)
    const problem = isAbsent ? 'is missing' : `has ${quote(cell.trim())}, which ${what}`
    this.set(row, { problem: `${role.title} ${problem}`, isStray })
  }
}
