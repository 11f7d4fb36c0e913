// Finds repeated rows, which make a score too good.
import { product, sum, sumBy } from '#util/sum.ts'
import { type Remark, warn } from '../decisions.ts'
import type { RowProfile } from './profile.ts'

/** The share of rows that may be copies, beyond those that are equal by chance. */
const MAX_COPIES = 0.1

/** @param groups Equal rows of two groups are no copies, and those of one group stay on one side of a node's split. */
export function warnOfCopies(used: readonly RowProfile[], groups: readonly RowProfile[]): Remark[] {
  const columns = [...used, ...groups]
  const isGrouped = groups.length > 0
  const join = (cells: readonly (readonly string[])[]): string[] =>
    cells[0]?.map((_, row) => cells.map((column) => column[row]).join('\0')) ?? []
  const rows = (columns[0]?.cells ?? []).flatMap((_, node) =>
    join(columns.map(({ cells }) => cells[node] ?? [])),
  )
  const tests = join(columns.map(({ testCells = [] }) => testCells))
  const distinct = new Set(rows)
  // With few columns and few values, independent rows are often equal too.
  const chance = rows.length * product(columns.map(getChanceOfTie))
  const describe = (copies: number, { length }: string[], text: string): Remark[] =>
    copies / length > chance + MAX_COPIES
      ? [
          warn('copies', `${copies} of ${length} ${text}`, {
            choice: 'a model can score well by memorizing',
            flag: 'remove the copies from the data',
          }),
        ]
      : []
  return [
    ...describe(isGrouped ? 0 : rows.length - distinct.size, rows, 'rows repeat another row'),
    ...describe(
      tests.filter((row) => distinct.has(row)).length,
      tests,
      "rows of the test set repeat a node's row",
    ),
  ]
}

function getChanceOfTie({ values, missing }: RowProfile): number {
  const counts = [...values.values(), ...missing.values()]
  return sumBy(counts, (count) => count ** 2) / sum(counts) ** 2
}
