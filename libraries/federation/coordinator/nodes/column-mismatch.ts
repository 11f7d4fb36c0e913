// Finds nodes whose columns or column order differ from those of most nodes. If the EdgeModel names no columns, the
// model reads them in file order, so a mismatch would otherwise go unnoticed.
import type { Round } from '../campaign/round.ts'

/** Uses the newest round that has evaluations. */
export function findColumnMismatches(rounds: Iterable<Pick<Round, 'number' | 'evaluations'>>): Set<string> {
  const newest = [...rounds]
    .filter(({ evaluations }) => evaluations.size > 0)
    .reduce<Pick<Round, 'number' | 'evaluations'> | undefined>(
      (best, round) => (best && best.number > round.number ? best : round),
      undefined,
    )
  const reports = [...(newest?.evaluations.values() ?? [])]
    .filter(({ columns }) => columns !== undefined)
    .sort((a, b) => (a.participant < b.participant ? -1 : 1))
  const counts = new Map<string, number>()
  for (const { columns = '' } of reports) counts.set(columns, (counts.get(columns) ?? 0) + 1)
  // On a tie, the columns of the alphabetically first node win.
  const [majority] = [...counts].reduce((best, entry) => (entry[1] > best[1] ? entry : best), ['', 0])
  return new Set(reports.filter(({ columns }) => columns !== majority).map(({ participant }) => participant))
}
