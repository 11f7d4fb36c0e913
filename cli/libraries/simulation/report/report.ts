import { toCoverageCells, withCoverageColumn } from '#crds/common/coverage.ts'
import { keep, omit, toColumns } from '#crds/round-summary/rules.ts'
import { padColumns } from '#util/text/columns.ts'
import type { FinishedRound } from '../engine/simulation-run.ts'
import type { RunResult } from '../engine/engine.ts'
import { chooseCurves, hasPersonalModels } from './curves.ts'
import { getNotice } from './notice.ts'
import { chooseSizeUnit, chooseTimeUnit, formatNumber, type Unit } from './units.ts'

const GAP = 2

/** One column per campaign: its metric after each round, followed by total time and traffic. */
export function formatResultsTable(runs: readonly RunResult[]): string {
  const rounds = Math.max(0, ...runs.map((run) => run.rounds.length))
  if (rounds === 0) return 'no rounds completed'
  const curves = chooseCurves(runs)
  const metrics = new Set(curves.filter(({ values }) => values.length > 0).map(({ label }) => label))
  const [only = ''] = metrics
  const row = (title: string, cell: (run: RunResult) => string): string[] => [title, ...runs.map(cell)]
  const last = (title: string, cell: (round: FinishedRound) => string): string[] =>
    row(title, ({ rounds: all }) => {
      const end = all.at(-1)
      return end ? cell(end) : ''
    })
  const rowWithUnit = (
    title: string,
    figure: (round: FinishedRound) => number,
    chooseUnit: (largest: number) => Unit,
  ): string[] => {
    const ends = runs.flatMap((run) => run.rounds.slice(-1))
    const unit = chooseUnit(Math.max(...ends.map(figure)))
    return last(`${title}, ${unit.name}`, (round) => formatTotal(figure(round) / unit.size))
  }
  return alignColumns([
    row(metrics.size === 1 ? `${only} after round` : 'after round', ({ name }) => name),
    ...(metrics.size === 1 ? [] : [['metric', ...curves.map(({ label }) => label)]]),
    ...(hasPersonalModels(runs)
      ? [
          row('model, on held-out samples', ({ round }) =>
            round.spec.personalization ? 'personal' : 'global',
          ),
        ]
      : []),
    ...Array.from({ length: rounds }, (_, index) => [
      String(index + 1),
      ...curves.map(({ values }) => (index < values.length ? formatNumber(values[index]) : '')),
    ]),
    ...(curves.some(({ coverage }) => coverage)
      ? [
          [
            'devices in the last metric',
            ...curves.map(({ coverage }) => withCoverageColumn(coverage).metricCoverage ?? ''),
          ],
        ]
      : []),
    ...(runs.every(({ round }) => round.status?.phase === 'Completed')
      ? []
      : [row('phase', ({ round }) => round.status?.phase ?? '')]),
    rowWithUnit('virtual time', ({ seconds }) => seconds, chooseTimeUnit),
    rowWithUnit('sent by devices', ({ sentBytes }) => sentBytes, chooseSizeUnit),
    rowWithUnit('fetched by devices', ({ fetchedBytes }) => fetchedBytes, chooseSizeUnit),
    last('late updates', ({ late }) => String(late)),
    last('dropped updates', ({ dropped }) => String(dropped)),
    ...(runs.some(hasCutOff) ? [last('cut-off updates', ({ cutOff = 0 }) => String(cutOff))] : []),
    ...(runs.some(isSelective) ? [last('devices asked / merged', formatDevices)] : []),
    row(
      'parameters',
      ({ final, rounds: all }) =>
        (final ?? all.at(-1))?.parameters.slice('sha256:'.length).slice(0, 12) ?? '',
    ),
  ])
}

/** The largest total of a row decides its unit, so the others may be small fractions of it. */
const formatTotal = (value: number): string =>
  value > 0 && value < 1 ? value.toPrecision(3) : value.toFixed(1)

const hasCutOff = ({ rounds }: RunResult): boolean => rounds.at(-1)?.cutOff !== undefined

/** Such a campaign may gain time by leaving devices out, which its metric need not reveal. */
function isSelective(run: RunResult): boolean {
  return hasCutOff(run) || run.planning !== undefined || getSelection(run) !== undefined
}

const getSelection = ({ round }: RunResult) => round.spec.participants.selection

const formatDevices = ({ devices }: FinishedRound): string =>
  devices ? `${devices.asked} / ${devices.merged}` : ''

/** One row per round of each campaign. Scripts read columns by position, so new ones go last, also new default metrics. */
export function formatResultsCsv(runs: readonly RunResult[]): string {
  const all = runs.flatMap((run) => run.rounds)
  const hasGuarantee = runs.some(getNotice)
  const showsCutOff = runs.some(hasCutOff)
  const isPartial = all.some(({ coverage }) => coverage)
  const listNames = (field: 'metrics' | 'test'): string[] =>
    [...new Set(all.flatMap((round) => Object.keys(round[field] ?? {})))].sort()
  const metrics = listNames('metrics')
  const tests = listNames('test')
  const scores = [...new Set(all.flatMap((round) => Object.keys(round.evaluators?.metrics ?? {})))].sort()
  const toCells = (round: Partial<FinishedRound>, run?: RunResult) => ({
    campaign: run?.name,
    ...toColumns<FinishedRound, string | number | undefined>(round, {
      round: true,
      metrics: Object.fromEntries(metrics.map((name) => [name, round.metrics?.[name]])),
      test: Object.fromEntries(tests.map((name) => [`test ${name}`, round.test?.[name]])),
      ...keep(
        'seconds',
        'sentBytes',
        'fetchedBytes',
        'updates',
        'late',
        'dropped',
        'parameters',
        'trainingLoss',
      ),
      cutOff: showsCutOff ? { cutOff: round.cutOff ?? 0 } : {},
      metricError: hasGuarantee ? { metricError: round.metricError, notice: run && getNotice(run) } : {},
      coverage: isPartial ? toCoverageCells(round.coverage) : {},
      evaluators: toScoreCells(scores, round.evaluators),
      ...omit('seconds has the virtual time.', 'completedAt'),
      ...omit('A container trainer cannot be simulated.', 'trainingMetrics', 'receivedMetrics'),
      ...omit(
        'These have no column yet.',
        'attempts',
        'wanted',
        'samples',
        'evaluations',
        'clipping',
        'devices',
      ),
    }),
  })
  const rows = runs.flatMap((run) => run.rounds.map((round) => Object.values(toCells(round, run))))
  return [Object.keys(toCells({})), ...rows].map((line) => `${line.join(',')}\n`).join('')
}

/** A partial score has other samples than the rest of its column, so it is left out. */
function toScoreCells(names: readonly string[], scores: FinishedRound['evaluators']) {
  return Object.fromEntries(
    names.map((name) => [`evaluators ${name}`, scores?.partial ? undefined : scores?.metrics[name]]),
  )
}

/** Left-aligns the first column and right-aligns the others. */
function alignColumns(lines: readonly (readonly string[])[]): string {
  return padColumns(lines, GAP, (column) => column > 0).join('\n')
}
