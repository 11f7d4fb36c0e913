// What a campaign's evaluators have scored and decided, from its status or else its record. Pure.
// The dashboard's pages use this file, so it imports only types: their security policy forbids the eval in zod.
import type { EvaluatorScores, EvaluatorsStatus } from '#crds/federated-round/evaluators.ts'
import type { RoundSummary } from '#crds/round-summary/summary.ts'
import type { CampaignSource } from './campaign-source.ts'

/** Marks an evaluators' metric where it is listed with held-out ones. No declared metric has a colon. */
const PREFIX = 'evaluators:'

export const toEvaluatorMetric = (name: string): string => PREFIX + name
export const isEvaluatorMetric = (name: string): boolean => name.startsWith(PREFIX)
export const toPlainMetric = (name: string): string =>
  isEvaluatorMetric(name) ? name.slice(PREFIX.length) : name

type Measurements = Pick<RoundSummary, 'metrics' | 'evaluators'>

/** The held-out metrics, and then those of the evaluators, such as `evaluators:loss`. */
export function listRoundMetrics({ metrics, evaluators }: Measurements): string[] {
  return [...Object.keys(metrics), ...Object.keys(evaluators?.metrics ?? {}).map(toEvaluatorMetric)]
}

/** Accepts every name of `listRoundMetrics`. */
export function getRoundMetric(round: Measurements, name: string): number | undefined {
  const metrics = isEvaluatorMetric(name) ? (round.evaluators?.metrics ?? {}) : round.metrics
  const plain = toPlainMetric(name)
  return Object.hasOwn(metrics, plain) ? metrics[plain] : undefined
}

export const findScores = ({ campaign, record }: CampaignSource): EvaluatorsStatus | undefined =>
  campaign?.status?.evaluators ?? record?.spec.evaluators

/** Such as "600 samples of 2 of 3 evaluators (partial)". */
export function describeScored({ nodes, expected, samples, partial }: EvaluatorScores): string {
  const count = nodes === expected ? nodes : `${nodes} of ${expected}`
  return `${samples} sample${samples === 1 ? '' : 's'} of ${count} evaluator${expected === 1 ? '' : 's'}${partial ? ' (partial)' : ''}`
}

/** For one line of progress. Empty without scores. */
export function describeScores({ evaluators }: { evaluators?: EvaluatorsStatus | undefined }): string[] {
  if (!evaluators) return []
  const { round, metrics, metricName } = evaluators
  const entries = Object.entries(metrics)
  const [name, value] = entries.find(([name]) => name === metricName) ?? entries[0] ?? []
  if (value === undefined) return [`round ${round} has no score from the evaluators`]
  return [`round ${round} has ${name} ${Number(value.toPrecision(4))} on ${describeScored(evaluators)}`]
}
