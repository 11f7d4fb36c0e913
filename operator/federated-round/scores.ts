// What the evaluators' scores decide. Pure.
import { getMetricDirection } from '#crds/federated-round/metric-direction.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getBestMetric } from '#crds/federated-round/spec-access.ts'
import type { Problem } from '#crds/problems/problems.ts'
import { roundValue } from '#crds/round-summary/rounding.ts'
import type { EvaluationSummary, Scores } from '#federation/wire/generated/tributary.ts'

/** A trainer's metric may have the name of an inherited property, such as `constructor`. */
export function getMetric({ metrics }: Pick<EvaluationSummary, 'metrics'>, name: string): number | undefined {
  return Object.hasOwn(metrics, name) ? metrics[name] : undefined
}

/** Undefined unless all evaluators have scored the round. */
export function getScore(scores: Scores | undefined, name: string): number | undefined {
  return scores?.basis ? getMetric(scores, name) : undefined
}

/** The value that until and BestRound go by. */
export function getDecidingValue(spec: FederatedRoundSpec, round: EvaluationSummary): number | undefined {
  const name = getBestMetric(spec)
  return spec.evaluators?.chooseRound ? getScore(round.scores, name) : getMetric(round, name)
}

export const formatDecidingMetric = (spec: FederatedRoundSpec): string =>
  getBestMetric(spec) + (spec.evaluators?.chooseRound ? " on the evaluators' data" : '')

/** Undefined without both scores, and for a trainer's metric that does not say which direction is better. */
export function compareWithBase(
  spec: FederatedRoundSpec,
  scores: Scores | undefined,
): { value: number; base: number; isBetter: boolean } | undefined {
  const name = getBestMetric(spec)
  const value = getScore(scores, name)
  const base = getMetric({ metrics: scores?.base ?? {} }, name)
  const direction = getMetricDirection(spec, name)
  if (value === undefined || base === undefined || !direction) return undefined
  return { value, base, isBetter: direction === 'Higher' ? value > base : value < base }
}

/** Why evaluators.mustImprove keeps the round from being published; undefined if it does not. */
export function findObjection(
  spec: FederatedRoundSpec,
  { round, scores }: EvaluationSummary,
  baseVersion: number,
): Problem | undefined {
  if (!spec.evaluators?.mustImprove) return undefined
  const compared = compareWithBase(spec, scores)
  if (compared?.isBetter) return undefined
  const name = getBestMetric(spec)
  const start = `round ${round} was not published, because`
  if (compared) {
    const message = `${start} its ${name} on the evaluators' data is ${roundValue(compared.value)}, and that of version ${baseVersion} is ${roundValue(compared.base)}`
    return { reason: 'NotImproved', message }
  }
  const message = `${start} the evaluators could not compare it with version ${baseVersion}: ${explainNoScore(scores, name)}`
  return { reason: 'NotCompared', message }
}

export function explainNoScore(scores: Scores | undefined, name: string): string {
  if (!scores?.expected) return 'the round had no evaluator'
  const [issue] = scores.issues
  if (issue) return `${issue.node}: ${issue.reason}: ${issue.message}`
  const subject = getMetric(scores, name) === undefined ? 'the round' : 'the base version'
  return [`they reported no ${name} for ${subject}`, ...scores.notes].join('; ')
}
