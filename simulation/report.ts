// Formats simulation results as a comparison table or as CSV.
import type { FinishedRound } from './arm.ts'
import type { ArmOutcome } from './run-arm.ts'
import { unitOfSize, unitOfTime, type Unit } from './units.ts'

const GAP = '  '

/** One column per campaign: its metric after each round, followed by total time and traffic. */
export function tableOf(arms: readonly ArmOutcome[]): string {
  const rounds = Math.max(0, ...arms.map((arm) => arm.rounds.length))
  if (rounds === 0) return 'no rounds completed'
  const metrics = new Set(arms.filter((arm) => arm.rounds.length > 0).map(titleOf))
  const [only = ''] = metrics
  const row = (title: string, cell: (arm: ArmOutcome) => string): string[] => [title, ...arms.map(cell)]
  const last = (title: string, cell: (round: FinishedRound) => string): string[] =>
    row(title, ({ rounds: all }) => {
      const end = all.at(-1)
      return end ? cell(end) : ''
    })
  const measured = (
    title: string,
    figure: (round: FinishedRound) => number,
    unitOf: (largest: number) => Unit,
  ): string[] => {
    const ends = arms.flatMap((arm) => arm.rounds.slice(-1))
    const unit = unitOf(Math.max(...ends.map(figure)))
    return last(`${title}, ${unit.name}`, (round) => (figure(round) / unit.size).toFixed(1))
  }
  return aligned([
    row(metrics.size === 1 ? `${only} after round` : 'after round', ({ name }) => name),
    ...(metrics.size === 1 ? [] : [row('metric', titleOf)]),
    ...Array.from({ length: rounds }, (_, index) =>
      row(String(index + 1), (arm) => valueOf(arm, arm.rounds[index])?.toFixed(3) ?? ''),
    ),
    measured('virtual time', ({ seconds }) => seconds, unitOfTime),
    measured('sent by devices', ({ sentBytes }) => sentBytes, unitOfSize),
    measured('fetched by devices', ({ fetchedBytes }) => fetchedBytes, unitOfSize),
    last('late updates', ({ late }) => String(late)),
    last('dropped updates', ({ dropped }) => String(dropped)),
    last('parameters', ({ parameters }) => parameters.slice('sha256:'.length).slice(0, 12)),
  ])
}

/** Returns the name of the metric shown in the campaign's status. */
function metricNameOf({ round, rounds }: ArmOutcome): string {
  return round.status?.metricName ?? Object.keys(rounds.at(-1)?.metrics ?? {})[0] ?? ''
}

/** Returns the label of the compared metric, which is measured on the test set if there is one. */
export function titleOf(arm: ArmOutcome): string {
  return `${arm.rounds.at(-1)?.test ? 'test ' : ''}${metricNameOf(arm)}`
}

export function valueOf(arm: ArmOutcome, round: FinishedRound | undefined): number | undefined {
  return (round?.test ?? round?.metrics)?.[metricNameOf(arm)]
}

/** One row per round of each campaign. */
export function csvOf(arms: readonly ArmOutcome[]): string {
  const all = arms.flatMap(({ name, rounds }) => rounds.map((round) => ({ name, round })))
  const namesOf = (metrics: FinishedRound['test']): string[] => Object.keys(metrics ?? {})
  const metrics = [...new Set(all.flatMap(({ round }) => namesOf(round.metrics)))].sort()
  const tests = [...new Set(all.flatMap(({ round }) => namesOf(round.test)))].sort()
  const fields = ['seconds', 'sentBytes', 'fetchedBytes', 'updates', 'late', 'dropped', 'parameters'] as const
  return [
    ['campaign', 'round', ...metrics, ...tests.map((metric) => `test ${metric}`), ...fields],
    ...all.map(({ name, round }) => [
      ...[name, round.round, ...metrics.map((metric) => round.metrics[metric] ?? '')],
      ...tests.map((metric) => round.test?.[metric] ?? ''),
      ...fields.map((field) => round[field]),
    ]),
  ]
    .map((line) => `${line.join(',')}\n`)
    .join('')
}

/** Left-aligns the first column and right-aligns the others. */
function aligned(lines: readonly (readonly string[])[]): string {
  const widths = (lines[0] ?? []).map((_, column) =>
    Math.max(...lines.map((line) => line[column]?.length ?? 0)),
  )
  return lines
    .map((line) =>
      line
        .map((cell, column) =>
          column === 0 ? cell.padEnd(widths[column] ?? 0) : cell.padStart(widths[column] ?? 0),
        )
        .join(GAP)
        .trimEnd(),
    )
    .join('\n')
}
