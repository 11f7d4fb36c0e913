// Shows the role of each column.
import { quote } from '#data-readers/table/diagnosis.ts'
import { formatList } from '#util/text/shorten.ts'
import type { Decision, Role } from './decisions.ts'

export const listRoles = (decisions: readonly Decision[]): Role[] =>
  decisions.filter((decision) => decision.kind === 'role')

/** Returns the names and the reason, for each reason. */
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
