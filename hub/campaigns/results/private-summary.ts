// A round's metrics in a campaign with privacy settings. A guarantee releases one metric per round, with its noise's
// standard deviation. That deviation depends only on public or noised numbers.
import { clamp } from '#federation/aggregation/clipping.ts'
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { parseTraining } from '#federation/coordinator/plan/plan.ts'
import { getGuarantee } from '#federation/coordinator/plan/protection.ts'
import { getTrainer } from '#federation/coordinator/planned-trainer.ts'
import type { EvaluationRecord, ResultsRecord, SummaryRecord } from '#federation/coordinator/store/results.ts'
import { findMetric } from '#federation/metrics/settings.ts'
import { summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { splitNodesNoise } from '#federation/privacy/mechanism.ts'
import { addNoise, newNoiseKey, noiseDeviation } from '#federation/privacy/noise.ts'
import type { NodesGuarantee, RowsGuarantee } from '#federation/privacy/settings.ts'
import { sumBy } from '#util/sum.ts'
import { getLossActivation } from '#training/configuration.ts'
import { addCoverage, isCovered } from './coverage.ts'
import { explainMissingMetrics } from './no-metrics.ts'

type Plan = Campaign['plan']
type Release = Pick<SummaryRecord, 'metrics' | 'metricError'> & Pick<ResultsRecord, 'noMetrics'>

const NOTHING: Release = { metrics: {} }

/** Noise alone reaches this many standard deviations once in 700 rounds. A ratio with a lower count can be anything. */
const MIN_COUNT_DEVIATIONS = 3

/**
 * The noise is new on every call, so the result may be shown only once it is durable in closed.json. A result that a
 * crash discards was never released. Reusing noise would be worse, as more evaluations may arrive after a restart.
 */
export function summarizePrivately(
  { plan }: Pick<Campaign, 'plan'>,
  round: Round,
  createKey = newNoiseKey,
): Pick<ResultsRecord, 'summary' | 'noMetrics'> {
  const evaluations = [...round.evaluations.values()].sort((a, b) => (a.participant < b.participant ? -1 : 1))
  const obstacle = explainUnmeasurable(plan)
  const { noMetrics = obstacle, ...release } =
    obstacle === undefined ? combine(plan, evaluations, createKey) : NOTHING
  // Under a guarantee, a node's samples are a constant, so this count reveals only who responded.
  const covered = evaluations.filter((each) => each.noisedMetric ?? isCovered(each)).length
  const summary = addCoverage({ evaluations: evaluations.length, ...release }, covered, round.attempt)
  if (Object.keys(summary.metrics).length > 0) return { summary }
  return { summary, noMetrics: noMetrics ?? explainMissingMetrics(round, getPlanType(plan)) }
}

function combine(plan: Plan, evaluations: readonly EvaluationRecord[], createKey: () => Uint8Array): Release {
  const guarantee = getGuarantee(plan)
  if (evaluations.length === 0) return NOTHING
  if (!guarantee) return { metrics: summarizeEvaluations(evaluations, undefined).metrics }
  if (guarantee.type === 'Nodes') return releaseForNodes(guarantee, evaluations, createKey())
  return divideNoised(guarantee, evaluations)
}

/** Each node adds a value from 0 to `maximum`, and nothing is 0: the sensitivity of the sum is `maximum`. */
function releaseForNodes(
  { metric: { name, maximum }, noiseMultiplier }: NodesGuarantee,
  evaluations: readonly EvaluationRecord[],
  key: Uint8Array,
): Release {
  const sum = Float64Array.of(sumBy(evaluations, ({ metrics }) => clamp(metrics[name] ?? 0, 0, maximum)))
  const scale = {
    sensitivity: maximum,
    noiseMultiplier: splitNodesNoise(noiseMultiplier).metric,
    dimension: 1,
  }
  addNoise(sum, { ...scale, key, purpose: 'metric' })
  return {
    metrics: { [name]: clamp((sum[0] as number) / evaluations.length, 0, maximum) },
    metricError: noiseDeviation(scale) / evaluations.length,
  }
}

/** Each node has noised the sums of v and of 1 - v independently. The error is the first-order one of their ratio. */
function divideNoised(guarantee: RowsGuarantee, evaluations: readonly EvaluationRecord[]): Release {
  const { name, maximum } = guarantee.metric
  const ratios = evaluations.flatMap(({ noisedMetric }) => noisedMetric ?? [])
  if (ratios.length === 0) return NOTHING
  const deviation = guarantee.metricNoiseMultiplier * Math.sqrt(ratios.length)
  const count = sumBy(ratios, (ratio) => ratio.count)
  const needed = Math.ceil(MIN_COUNT_DEVIATIONS * Math.SQRT2 * deviation)
  if (count < needed) {
    const noMetrics =
      `the noise hides ${name}: the nodes together must hold out more than ${needed} ${guarantee.groupBy ? 'groups' : 'rows'}. ` +
      'Create a campaign with a higher evaluation.holdoutFraction or epsilon, or a lower maxRounds'
    return { ...NOTHING, noMetrics }
  }
  const share = clamp(sumBy(ratios, ({ sum }) => sum) / maximum / count, 0, 1)
  return {
    metrics: { [name]: share * maximum },
    metricError: (maximum * deviation * Math.hypot(share, 1 - share)) / count,
  }
}

/** Decided from the plan alone. Otherwise, noise would be shown as the value of a metric that no node can have. */
function explainUnmeasurable(plan: Plan): string | undefined {
  const name = getGuarantee(plan)?.metric.name
  if (name === undefined) return undefined
  const remedy = 'set privacy.guarantee.maxMetric to release the loss or until.metric instead'
  const trainer = getTrainer(plan)
  if (trainer) {
    if (trainer.metrics.some(({ as }) => as === name)) return undefined
    return `the guarantee releases only ${name}, which trainer.container.metrics does not declare: declare it, or ${remedy}`
  }
  if (plan.training.local.holdoutFraction === 0) return 'the nodes hold out no samples'
  const predicts = getLossActivation(parseTraining(plan.training).loss) === undefined ? 'Numbers' : 'Classes'
  if (['Any', predicts].includes(findMetric(name)?.appliesTo ?? '')) return undefined
  return `the guarantee releases only ${name}, which this model does not have: ${remedy}`
}
