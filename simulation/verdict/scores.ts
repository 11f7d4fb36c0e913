// Turns the nodes' evaluated blocks into the scores of a verdict. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { type EvaluationSettings, findDirection, findMetric } from '#federation/metrics/settings.ts'
import { decodeTarget } from '#federation/metrics/statistics/index.ts'
import { type NodeEvaluation, summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { readWeighted } from '#federation/metrics/weights.ts'
import { chooseMetric } from '#insights/verdict/from-campaign.ts'
import { MIN_HELD_OUT, type NodeScores, type Scores, type Verdict } from '#insights/verdict/verdict.ts'
import { sumBy } from '#lib/sum.ts'
import type { AloneResult } from './alone-trainer.ts'
import { joinBlocks } from './blocks.ts'
import {
  averageEstimates,
  type Estimate,
  listSubsets,
  type Sampling,
  subtract,
  toEstimate,
} from './jackknife.ts'

type Column = keyof AloneResult['blocks']
type Estimates = Readonly<Record<Column | 'baseline', Estimate>>
type Comparison = Pick<Verdict, 'metric' | 'better' | 'scoredOn' | 'baselineType' | 'overall' | 'nodes'>

/** Returns undefined if no node has a score. */
export function compareScores(
  results: ReadonlyMap<string, AloneResult>,
  spec: FederatedRoundSpec,
  settings: EvaluationSettings,
): Comparison | undefined {
  const [first] = results.values()
  const all = [...results.values()].flatMap(({ blocks }) => blocks.federated)
  const { metrics } = summarizeEvaluations(all, settings)
  const metric = first?.ratesAnomalies ? 'auc' : chooseMetric(spec, Object.keys(metrics))
  if (!first || metric === undefined) return undefined
  const [target] = all.flatMap(
    ({ statistics }) => decodeTarget(readWeighted(statistics?.values ?? {}).vectors) ?? [],
  )
  const countsAnswers = findMetric(metric)?.appliesTo === 'Classes' && !target?.isMask
  const nodes = [...results].map(([name, result]) => {
    const estimates = estimateColumns(metric, (column) => result.blocks[column].map((block) => [block]))
    return { name, result, estimates }
  })
  const compared = nodes.filter(({ result }) => isComplete(result))
  const overall = scoreOverall(compared, metric, countsAnswers)
  if (!overall?.overAlone) return undefined
  const { baseline } = summarize(all, metric).details
  return {
    metric,
    better: findDirection(metric),
    scoredOn: first.scoredOn,
    baselineType:
      overall.baseline === undefined ? undefined : first.ratesAnomalies ? 'Chance' : baseline?.type,
    overall,
    nodes: nodes.map(({ name, result, estimates }): NodeScores => {
      const { samples } = result
      if (!isComplete(result)) return { name, skipped: hasTooFewSamples(result) ? 'NoSamples' : 'Failed' }
      return { name, ...toScores(estimates, { samples, countsAnswers }) }
    }),
  }
}

export function hasTooFewSamples({ scoredOn, samples }: AloneResult): boolean {
  return scoredOn === 'HeldOut' && samples < MIN_HELD_OUT
}

function isComplete(result: AloneResult): boolean {
  return !hasTooFewSamples(result) && result.blocks.alone.length > 0 && result.blocks.federated.length > 0
}

/** Held-out samples are pooled, each with its own node's model. On a test set, the nodes' scores are averaged. */
function scoreOverall(
  nodes: readonly { readonly result: AloneResult; readonly estimates: Estimates }[],
  metric: string,
  countsAnswers: boolean,
): Scores | undefined {
  const [first] = nodes
  if (!first) return undefined
  if (first.result.scoredOn === 'TestSet') {
    const alone = averageEstimates(nodes.map(({ estimates }) => estimates.alone))
    return toScores({ ...first.estimates, alone }, { samples: first.result.samples, countsAnswers })
  }
  const results = nodes.map(({ result }) => result)
  const estimates = estimateColumns(metric, (column) => {
    const blocks = results.map((result) => result.blocks[column])
    return blocks.some(({ length }) => length === 0) ? [] : joinBlocks(blocks, first.result.arePeriods)
  })
  return toScores(estimates, { samples: sumBy(results, ({ samples }) => samples), countsAnswers })
}

function summarize(evaluations: readonly NodeEvaluation[], metric: string) {
  return summarizeEvaluations(evaluations, { metrics: [metric], minimumSamples: 0 })
}

function estimateColumns(
  metric: string,
  getBlocks: (column: Column) => readonly NodeEvaluation[][],
): Estimates {
  const summarizeSubsets = (column: Column) =>
    listSubsets(getBlocks(column)).map((blocks) => summarize(blocks.flat(), metric))
  const federated = summarizeSubsets('federated')
  return {
    baseline: toEstimate(federated.map(({ details }) => details.baseline?.metrics[metric])),
    start: toEstimate([summarize(getBlocks('start').flat(), metric).metrics[metric]]),
    alone: toEstimate(summarizeSubsets('alone').map(({ metrics }) => metrics[metric])),
    federated: toEstimate(federated.map(({ metrics }) => metrics[metric])),
  }
}

function toScores({ baseline, start, alone, federated }: Estimates, sampling: Sampling): Scores {
  const read = ({ value }: Estimate): number | undefined => (Number.isFinite(value) ? value : undefined)
  return {
    samples: sampling.samples,
    baseline: read(baseline),
    start: read(start),
    alone: read(alone),
    federated: read(federated),
    overAlone: subtract(federated, alone, sampling),
    overBaseline: subtract(federated, baseline, sampling),
  }
}
