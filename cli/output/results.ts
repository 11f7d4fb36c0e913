// Formats what a finished campaign found: metrics beside their reference values, classes, and warnings.
import { appendCoverage, formatCoverage } from '#crds/common/coverage.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { formatWithError } from '#crds/common/with-error.ts'
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import { getCampaignType, getTrees } from '#crds/federated-round/spec-access.ts'
import { METRIC_NAMES } from '#federation/metrics/settings.ts'
import { describeScored } from '#insights/evaluators.ts'
import { describeProtection } from '#insights/protection.ts'
import { formatBaselineType } from '#insights/verdict/describe-sentence.ts'
import { describeDecisions } from '#insights/verdict/describe-evaluators.ts'
import { summarizeEvaluators } from '#insights/verdict/from-campaign.ts'
import { listWarnings } from '#operator/federated-round/status/warnings.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { formatNumber } from '#simulation/report/units.ts'
import { describeRejections } from '#federation/wire/reports/rejections.ts'
import { formatClasses, formatMissedClasses } from './classes.ts'
import { formatStatistics } from './statistics.ts'
import { alignColumns } from './table.ts'

type Campaign = Pick<FederatedRoundResource, 'metadata' | 'spec' | 'status'>

/** `test` is the evaluation of the same round on a test set. Returns no lines if there is nothing to show. */
export function formatResults(campaign: Campaign, test?: EvaluationStatus, omitsClasses = false): string[] {
  const { status = {}, metadata } = campaign
  if (status.statistics)
    return [
      `\nStatistics of ${metadata.name}:`,
      ...formatStatistics(status.statistics),
      ...formatWarnings(status),
    ]
  const { evaluation } = status
  const body = [
    ...formatMetrics(campaign, test),
    ...(evaluation && !omitsClasses ? formatClasses(evaluation, 'class') : []),
    ...(test ? formatClasses(test, 'class, test set') : []),
    ...formatFacts(campaign),
    ...formatEvaluators(campaign),
    ...formatUpdateMetrics(status),
    ...describeProtection(status, campaign.spec),
    ...formatWarnings(status, test),
  ]
  if (body.length === 0) return []
  return [
    `\nResults of ${metadata.name}${describeUnevaluated(campaign) ?? describeSubject(campaign)}:`,
    ...body.map((line) => `  ${line}`),
  ]
}

/** The participants also answer if they skip the evaluation, so their number would mislead. */
function describeUnevaluated({ spec, status = {} }: Campaign): string | undefined {
  const { evaluation, evaluators } = status
  if (!evaluation || Object.keys(evaluation.metrics).length > 0) return undefined
  const { hasUpdates, usesReaders } = getCampaignType(spec)
  return evaluators || (hasUpdates && !usesReaders)
    ? `, round ${(evaluators ?? evaluation).round}`
    : undefined
}

function describeSubject({ spec, status = {} }: Campaign): string {
  if (!status.evaluation) return ''
  const { round, evaluations, coverage } = status.evaluation
  const nodes = coverage ? formatCoverage(coverage) : `${evaluations} ${evaluations === 1 ? 'node' : 'nodes'}`
  const { hasUpdates, usesReaders } = getCampaignType(spec)
  const model = hasUpdates ? `round ${round}` : `version ${status.baseVersion ?? 0}`
  // The trainer chooses the samples, which need not be held out.
  if (!usesReaders) return `, ${model} as evaluated by the trainer on ${nodes}`
  if (!hasUpdates) return `, ${model} on all samples of ${nodes}`
  const models = spec.personalization ? ", each with the node's personal model" : ''
  const mean = spec.privacy?.guarantee?.rows?.groupBy
    ? 'as a mean over the held-out groups'
    : 'on the held-out samples'
  const { maxMetric } = { ...spec.privacy?.guarantee }
  return `, ${model} ${mean} of ${nodes}${models}${maxMetric ? `, with each sample's value limited to ${maxMetric}` : ''}`
}

interface Column {
  readonly title: string
  readonly getCell: (metric: string) => string
}

const formatValue = (value: number | undefined, error: number | undefined): string =>
  value === undefined || error === undefined ? formatNumber(value) : formatWithError(value, error)

function toColumn(title: string, metrics: Readonly<Record<string, number>> = {}, error?: number): Column {
  return {
    title,
    getCell: (metric) => (metrics[metric] === undefined ? '' : formatValue(metrics[metric], error)),
  }
}

function listSpreadColumns({ spread = [], evaluations }: EvaluationStatus): Column[] {
  if (evaluations < 2) return []
  return (['worst', 'median', 'best'] as const).map((rank) => ({
    title: `${rank} node`,
    getCell: (name) => {
      const found = spread.find(({ metric }) => metric === name)?.[rank]
      return found ? `${formatNumber(found.value)} ${found.node}` : ''
    },
  }))
}

function listHeldOutColumns(spec: Campaign['spec'], { evaluation, initial }: FederatedRoundStatus): Column[] {
  if (!evaluation) return []
  const { metrics, baseline } = evaluation
  return [
    toColumn('model', metrics, evaluation.metricError),
    ...(baseline ? [toColumn(formatBaselineType(baseline.type), baseline.metrics)] : []),
    // Trees start from a constant, and not from the previous version.
    toColumn(getTrees(spec) ? 'without trees' : 'before round 1', initial?.metrics),
    ...listSpreadColumns(evaluation),
  ]
}

/** Tributary's own metrics come first, then those that a container trainer declares. */
function orderMetrics(metrics: Readonly<Record<string, number>>): string[] {
  return [...new Set([...METRIC_NAMES.filter((name) => name in metrics), ...Object.keys(metrics).sort()])]
}

function formatMetrics({ spec, status = {} }: Campaign, test: EvaluationStatus | undefined): string[] {
  const { metrics: scored, base } = { ...status.evaluators }
  const names = orderMetrics({ ...status.evaluation?.metrics, ...scored, ...test?.metrics })
  const columns = [
    ...listHeldOutColumns(spec, status),
    toColumn('evaluators', scored),
    toColumn('evaluators, base version', base),
    toColumn(spec.personalization ? 'test set, global model' : 'test set', test?.metrics),
  ].filter(({ getCell }) => names.some((name) => getCell(name) !== ''))
  if (columns.length === 0) return []
  return alignColumns([
    ['metric', ...columns.map(({ title }) => title)],
    ...names.map((name) => [name, ...columns.map(({ getCell }) => getCell(name))]),
  ]).split('\n')
}

function formatEvaluators(campaign: Campaign): string[] {
  const scores = campaign.status?.evaluators
  const model = campaign.spec.personalization ? 'the global model of ' : ''
  return [
    ...(scores ? [`evaluators: ${model}round ${scores.round} on ${describeScored(scores)}`] : []),
    ...describeDecisions(summarizeEvaluators({ campaign }).evaluators),
    ...(scores?.notes ?? []).map((note) => `note: evaluators: ${note}`),
  ]
}

function formatBest({ best, heldOutChangedIn }: FederatedRoundStatus): string[] {
  if (best?.chosenBy) return [`best round ${best.round} (by ${best.metricName} on the evaluators' data)`]
  if (heldOutChangedIn !== undefined)
    return ['no best round, because the held-out samples can differ between rounds']
  if (!best) return []
  const value = formatValue(best.metrics[best.metricName], best.metricError)
  return [`best round ${best.round} (${best.metricName} ${appendCoverage(value, best.coverage)})`]
}

function formatTrainingLoss(
  spec: Campaign['spec'],
  { evaluation, history = [] }: FederatedRoundStatus,
): string[] {
  const loss = history.find(({ round }) => round === evaluation?.round)?.trainingLoss
  if (loss === undefined) return []
  // A note about the missing loss follows, which would read as a contradiction.
  const isOnlyLoss = !getCampaignType(spec).alwaysReportsLoss && evaluation?.metrics['loss'] === undefined
  const source = isOnlyLoss ? ' (from the train task; the evaluate task gave no loss)' : ''
  return [`training loss ${formatNumber(loss)}${source}`]
}

function formatUpdateMetrics({ history: [last] = [] }: FederatedRoundStatus): string[] {
  if (!last) return []
  const format = (title: string, metrics: Readonly<Record<string, number>> = {}): string[] => {
    const values = orderMetrics(metrics).map((name) => `${name} ${formatNumber(metrics[name])}`)
    return values.length === 0 ? [] : [`${title}: ${values.join(', ')}`]
  }
  return [
    ...format(`training in round ${last.round}`, last.trainingMetrics),
    ...format(
      `the model that nodes received for round ${last.round}, before they trained it`,
      last.receivedMetrics,
    ),
  ]
}

function formatFacts({ spec, status = {} }: Campaign): string[] {
  const { evaluation, initial } = status
  const { anomalyThreshold } = evaluation ?? {}
  const facts = [
    ...formatTrainingLoss(spec, status),
    ...(initial?.coverage ? [appendCoverage('evaluated before round 1', initial.coverage)] : []),
    ...formatBest(status),
    ...(anomalyThreshold === undefined ? [] : [`anomaly threshold ${formatNumber(anomalyThreshold)}`]),
  ]
  return facts.length === 0 ? [] : [facts.join('; ')]
}

function formatNotes({ withheld = {}, notes = [], evaluations, nodes }: EvaluationStatus): string[] {
  const reasons = Object.entries(withheld).map(([reason, count]) => `${reason} ${count}`)
  const missing = Object.values(withheld).reduce((sum, count) => sum + count, 0)
  const summary = `${missing} of ${evaluations} nodes sent no statistics for the detailed metrics: ${reasons.join(', ')}`
  // If no node sent any, `notes` says why.
  return [...(missing > 0 && nodes > 0 ? [summary] : []), ...notes].map((note) => `note: ${note}`)
}

export function formatWarnings(status: FederatedRoundStatus, test?: EvaluationStatus): string[] {
  const conditions = listWarnings(status).map(({ reason, message }) => `${reason}: ${message}`)
  const warnings = [...listResultWarnings(status, test), ...conditions].map((text) => `warning: ${text}`)
  return [...(status.evaluation ? formatNotes(status.evaluation) : []), ...warnings]
}

/** The warnings that no condition reports. */
export function listResultWarnings(status: FederatedRoundStatus, test?: EvaluationStatus): string[] {
  const { evaluation, outliers = [], rejections = [] } = status
  return [
    ...(evaluation ? formatMissedClasses(evaluation, 'held-out') : []),
    ...(test ? formatMissedClasses(test, 'test') : []),
    ...outliers.map(({ node, round, message }) => `${node} is an outlier in round ${round}: ${message}`),
    ...rejections.map((entry) => `${entry.node}: ${describeRejections(entry)}`),
  ]
}
