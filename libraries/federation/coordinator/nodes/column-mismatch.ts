// Finds nodes whose columns or column order differ from those of most nodes. If the EdgeModel names no columns, the
// model reads them in file order, so a mismatch would otherwise go unnoticed.
import type { Round } from '../campaign/round.ts'
import type { EvaluationRecord } from '../store/results.ts'

type Evaluated = Pick<Round, 'evaluations'>

/** Uses the newest round that has evaluations. */
export function findColumnMismatches(rounds: Iterable<Pick<Round, 'number' | 'evaluations'>>): Set<string> {
  const newest = [...rounds]
    .filter(({ evaluations }) => evaluations.size > 0)
    .reduce<Pick<Round, 'number' | 'evaluations'> | undefined>(
      (best, round) => (best && best.number > round.number ? best : round),
      undefined,
    )
  // On a tie, the columns of the alphabetically first node win.
  return new Set(newest ? listOtherColumns(newest, rankColumns(newest)[0]?.[0]) : [])
}

/** Returns the digest that more than half of the reporting nodes have. */
export function findMajorityColumns(round: Evaluated): string | undefined {
  const [columns, reports] = rankColumns(round)[0] ?? [undefined, []]
  return 2 * reports.length > listReports(round).length ? columns : undefined
}

/** Sorted by name. A node that reports no digest is not listed. */
export function listOtherColumns(round: Evaluated, expected: string | undefined): string[] {
  return listReports(round).flatMap(({ participant, columns }) => (columns === expected ? [] : participant))
}

function rankColumns(round: Evaluated): [columns: string | undefined, reports: EvaluationRecord[]][] {
  return [...Map.groupBy(listReports(round), ({ columns }) => columns)].sort(
    ([, a], [, b]) => b.length - a.length,
  )
}

function listReports({ evaluations }: Evaluated): EvaluationRecord[] {
  return [...evaluations.values()]
    .filter(({ columns }) => columns !== undefined)
    .sort((a, b) => (a.participant < b.participant ? -1 : 1))
}
