// Formats the role of each column, such as label or category, for the terminal.
import { quote } from '#data-readers/table/diagnosis.ts'
import { sanitize } from '#insights/sanitize.ts'
import { padColumns } from '#util/text/columns.ts'
import { formatList, truncate } from '#util/text/shorten.ts'
import type { Decision, Role } from './decisions.ts'

const MAX_LINES = 24
const NAMES_PER_LINE = 3
const MAX_NAME_LENGTH = 40

function listRoles(decisions: readonly Decision[]): Role[] {
  const roles = decisions.filter((decision) => decision.kind === 'role')
  return [...new Map(roles.map((role) => [role.subject, role])).values()]
}

/** Returns one line for each reason to leave columns out, with the names of those columns. */
export function describeLeftOut(decisions: readonly Decision[]): string[] {
  const all = listRoles(decisions).filter(({ choice }) => choice === 'left out')
  return [...Map.groupBy(all, ({ evidence }) => evidence)].map(
    ([reason, same]) =>
      `${formatList(
        same.map(({ subject }) => quote(subject)),
        10,
      )}: ${reason}`,
  )
}

/** Returns the lines of a table. If there are many columns, those with the same role and reason share a line. */
export function formatRoles(decisions: readonly Decision[]): string[] {
  const roles = listRoles(decisions)
  const warned = new Set(decisions.flatMap(({ kind, subject }) => (kind === 'warning' ? subject : [])))
  const rows = roles.map(({ subject, choice, evidence, flag = '' }) => ({
    name: truncate(sanitize(subject), MAX_NAME_LENGTH),
    cells: [choice, flag, `${evidence}${warned.has(subject) ? ' (see the warning)' : ''}`],
  }))
  const lines = [
    ...Map.groupBy(rows, ({ cells }, at) => (rows.length > MAX_LINES ? cells.join() : at)).values(),
  ]
  const table = lines.map((same) => [
    formatList(
      same.map(({ name }) => name),
      NAMES_PER_LINE,
    ),
    ...(same[0]?.cells ?? []),
  ])
  return roles.length > 0 ? padColumns([['column', 'role', 'to change it', 'reason'], ...table], 2) : []
}
