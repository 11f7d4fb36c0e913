// What the scores of a round decide: those of the evaluators, and the comparison with the base version. Pure.
import { getMetricDirection } from '#crds/federated-round/metric-direction.ts'
import { findWorseResult } from '#crds/federated-round/worse-result.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getBestMetric } from '#crds/federated-round/spec-access.ts'
import { hasClassWeights } from '#crds/federated-round/training.ts'
import type { Problem } from '#crds/problems/problems.ts'
import { roundValue } from '#crds/round-summary/rounding.ts'
import { findWorsening, type Worsening } from '#federation/metrics/worsening.ts'
import type { EvaluationSummary, Scores } from '#federation/wire/generated/tributary.ts'
import type { Observation } from './types.ts'

/** Secure aggregation hides how many samples a node holds out. Assuming few widens the margins for noise. */
const ASSUMED_SAMPLES = 20
const EVALUATORS = "the evaluators' data"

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

/** The one decision on whether a round may replace the base version. Returns why it may not. */
export function findObjection(
  { campaign, firstCampaign }: Pick<Observation, 'campaign' | 'firstCampaign'>,
  result: EvaluationSummary,
  baseVersion: number,
): Problem | undefined {
  const { spec, isRefit } = campaign
  const { round, scores } = result
  const start = `round ${round} was not published, because`
  const other = { name: `version ${baseVersion}`, version: baseVersion }
  const compared = compareWithBase(spec, scores)
  const metric = getBestMetric(spec)
  if (spec.evaluators?.mustImprove && !compared?.isBetter) {
    if (compared)
      return { ...describeWorse(round, { metric, ...compared }, other, EVALUATORS), reason: 'NotImproved' }
    const message = `${start} the evaluators could not compare it with ${other.name}: ${explainNoScore(scores, metric)}`
    return { reason: 'NotCompared', message }
  }
  const heldOut = isRefit ? undefined : judgeHeldOut(spec, result)
  if (heldOut) return describeWorse(round, heldOut, other)
  // A refit holds out too few samples for a comparison, and repeats what its first campaign did.
  const first = isRefit && firstCampaign && findWorseResult(firstCampaign)
  if (first) {
    const message = `${start} it is a refit of ${firstCampaign.name}, whose ${first.message}`
    return { reason: 'WorseThanBase', message, details: first.details }
  }
  const evaluated = scores?.basis ? findWorsening(scores, hasClassWeights(spec.training)) : undefined
  return evaluated && describeWorse(round, evaluated, other, EVALUATORS)
}

export function describeWorse(
  round: number,
  found: Worsening,
  { name, version }: { readonly name: string; readonly version: number },
  data = 'the held-out samples',
): Problem {
  const [value = 0, base = 0] = [found.value, found.base].map((score) => roundValue(score))
  return {
    reason: 'WorseThanBase',
    message: `round ${round} was not published, because its ${found.metric} on ${data} is ${value}, and that of ${name} is ${base}`,
    details: { scores: { metric: found.metric, value, base, baseVersion: version } },
  }
}

export function judgeHeldOut(
  spec: FederatedRoundSpec,
  { comparison }: Pick<EvaluationSummary, 'comparison'>,
): Worsening | undefined {
  if (!comparison?.nodes) return undefined
  const samples = comparison.samples || comparison.nodes * ASSUMED_SAMPLES
  return findWorsening({ ...comparison, samples }, hasClassWeights(spec.training))
}

export function explainNoScore(scores: Scores | undefined, name: string): string {
  if (!scores?.expected) return 'the round had no evaluator'
  const [issue] = scores.issues
  if (issue) return `${issue.node}: ${issue.reason}: ${issue.message}`
  const subject = getMetric(scores, name) === undefined ? 'the round' : 'the base version'
  return [`they reported no ${name} for ${subject}`, ...scores.notes].join('; ')
}
