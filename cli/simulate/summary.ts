// Formats the results of a simulation: the comparison, then each campaign's details and the devices that had problems.
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { formatSeconds } from '#util/text/duration.ts'
import { formatList } from '#util/text/shorten.ts'
import type { DeviceWarning } from '#simulation/engine/device-reports.ts'
import type { RunResult } from '#simulation/engine/engine.ts'
import { formatResultsTable } from '#simulation/report/report.ts'
import { DRAWN_SAMPLES } from '#simulation/test-draw.ts'
import { formatResults } from '../output/results.ts'
import { formatAnomalyRates } from '../output/scores.ts'

const MAX_WARNINGS = 10
const MAX_NAMED_DEVICES = 5

export function formatSummary(runs: readonly RunResult[]): string[] {
  const compared = runs.filter(({ round }) => getCampaignType(round.spec).hasMetrics)
  return [...(compared.length > 0 ? [`\n${formatResultsTable(compared)}`] : []), ...runs.flatMap(formatRun)]
}

function formatRun(run: RunResult): string[] {
  const { name, round, final } = run
  const results = formatResults(round, final?.testStatus)
  const rates = formatAnomalyRates(final?.anomalies ?? {})
  const skipped = formatCounts(run.skipped ?? {})
  // A condition may already quote a device's note.
  const notes = run.notes.filter(({ message }) => !results.some((line) => line.includes(message)))
  const warnings = [
    ...listProblems(run),
    ...(skipped ? [`the devices skipped files: ${skipped}`] : []),
    ...groupWarnings(notes),
  ]
  const planning = formatPlanning(run)
  return [
    ...(results.length === 0 && warnings.length + planning.length > 0 ? [`\nResults of ${name}:`] : results),
    ...(rates.length > 0 ? [`  test set: ${rates.join(', ')}`] : []),
    ...describeTestDraw(run),
    ...planning,
    ...warnings.map((warning) => `  warning: ${warning}`),
  ]
}

const listProblems = (run: RunResult): string[] => [
  ...describeDivergence(run),
  ...groupWarnings(listDeviceProblems(run)),
]

/** Formats only the warnings of a run, for a refit, which gets no full summary. */
export const formatProblems = (run: RunResult): string[] =>
  listProblems(run).map((text) => `  warning: ${text}`)

function describeTestDraw({ hasTestDraw, rounds, final }: RunResult): string[] {
  if (!hasTestDraw || !rounds.some(({ round, test }) => test && round !== final?.round)) return []
  const whole = final?.test ? `; round ${final.round} and these results use all of it` : ''
  return [`  note: the curve uses an even draw of ${DRAWN_SAMPLES} samples of the test set${whole}`]
}

/** The final status no longer says why the campaign waited, or left devices out. */
function formatPlanning({ planning }: RunResult): string[] {
  const { pauses = [], exclusions = [] } = planning ?? {}
  return [
    ...pauses.map(({ reason, count, seconds, message }) => {
      const times = count > 1 ? ` in ${count} pauses, the first` : ''
      return `  waited ${formatSeconds(seconds)}${times}: ${reason}: ${message}`
    }),
    ...exclusions.map(({ reason, most, example }) => {
      const devices = most === 1 ? '1 device' : `up to ${most} devices`
      return `  not asked, ${devices} in a round: ${reason}${example ? `: ${example.node}: ${example.message}` : ''}`
    }),
  ]
}

function describeDivergence({ name, rounds }: RunResult): string[] {
  const diverged = rounds.find(({ test }) => test && Object.keys(test).length === 0)
  return diverged
    ? [`${name} diverged: its test loss after round ${diverged.round} is not finite; lower the learning rate`]
    : []
}

/** Omits a failed campaign's devices, which are listed with its conditions. */
function listDeviceProblems({ round: { status }, failures, planning }: RunResult): DeviceWarning[] {
  if (status?.phase !== 'Completed') return []
  const failed = new Set(failures.map(({ device }) => device))
  const planned = new Set(planning?.exclusions.map(({ reason }) => reason))
  const others = (status.participants ?? []).filter(
    ({ node, reason }) => !failed.has(node) && !planned.has(reason),
  )
  return [
    ...failures.map(({ device, message }) => ({ device, message: `left out: ${message}` })),
    ...others.map(({ node, reason, message }) => ({ device: node, message: `${reason}: ${message}` })),
  ]
}

/** One line per distinct message, because hundreds of devices may report the same. */
function groupWarnings(warnings: readonly DeviceWarning[]): string[] {
  const groups = [...Map.groupBy(warnings, ({ message }) => message)]
  const lines = groups.slice(0, MAX_WARNINGS).map(([message, all]) => {
    const names = all.map(({ device }) => device)
    return `${formatList(names, MAX_NAMED_DEVICES)}: ${message}`
  })
  const omitted = new Set(groups.slice(MAX_WARNINGS).flatMap(([, all]) => all.map(({ device }) => device)))
  return [...lines, ...(omitted.size > 0 ? [`${omitted.size} more devices have such warnings`] : [])]
}
