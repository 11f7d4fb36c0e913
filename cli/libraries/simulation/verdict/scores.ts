// Turns the nodes' evaluated blocks into the scores of a verdict. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { deriveBaseline } from '#federation/metrics/baseline.ts'
import { finalizeAll, Group } from '#federation/metrics/group.ts'
import { countLabels } from '#federation/metrics/metric.ts'
import { type EvaluationSettings, findDirection, findMetric } from '#federation/metrics/settings.ts'
import { decodeTarget, STATISTICS } from '#federation/metrics/statistics/index.ts'
import { type NodeEvaluation, summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { readWeighted } from '#federation/metrics/weights.ts'
import { chooseMetric } from '#insights/verdict/from-campaign.ts'
import {
  MIN_HELD_OUT,
  type NodeScores,
  type Scores,
  type FederationVerdict,
} from '#insights/verdict/verdict.ts'
import { sumBy } from '#util/sum.ts'
import type { AloneResult, Scored } from './alone-trainer.ts'
import { joinBlocks } from './blocks.ts'
import {
  averageEstimates,
  type Estimate,
  listSubsets,
  type Sampling,
  subtract,
  toEstimate,
} from './jackknife.ts'

type Comparison = Pick<
  FederationVerdict,
  'metric' | 'better' | 'scoredOn' | 'baselineType' | 'weights' | 'overall' | 'own' | 'nodes'
>
type Evaluations = readonly NodeEvaluation[]

/**
 * Returns undefined if no node has a score. A node's result is a string if it failed.
 * @param worst a node that gets a row, but is not part of the overall scores
 */
export function compareScores(
  given: ReadonlyMap<string, AloneResult | string>,
  spec: FederatedRoundSpec,
  settings: EvaluationSettings,
  worst?: string,
): Comparison | undefined {
  const alone = [...given].map(
    ([name, result]) => [name, spec.personalization ? toHeldOut(result) : result] as const,
  )
  const results = alone.flatMap(([name, result]) =>
    typeof result === 'string' || name === worst ? [] : result,
  )
  const compared = results.filter(isComplete)
  const [first] = compared
  const all = compared.flatMap(({ blocks }) => blocks.federated)
  const { metrics } = summarizeEvaluations(all, settings)
  const metric = first?.ratesAnomalies ? 'auc' : chooseMetric(spec, Object.keys(metrics))
  if (!first || metric === undefined) return undefined
  // An autoencoder trains without marks, and every constant has the same auc.
  const training = first.ratesAnomalies ? all : results.map((result) => result.training)
  const findBaseline = fitBaseline(training, metric)
  const scoring = { metric, findBaseline, isPersonal: spec.personalization !== undefined }
  const score = (nodes: readonly Scored[]) => scoreNodes(nodes, scoring)
  const own = compared.flatMap((result) => (result.own && isComplete(result.own) ? result.own : []))
  // Under privacy, the flag is stored without the held-out scores, so it must not describe their samples.
  const weighted = [...compared, ...(spec.privacy ? [] : own)]
  const overall = score(compared)
  if (!overall.overAlone) return undefined
  const baselineType = first.ratesAnomalies ? 'Chance' : findBaseline(all).type
  return {
    metric,
    better: findDirection(metric),
    scoredOn: first.scoredOn,
    baselineType: overall.baseline === undefined ? undefined : baselineType,
    weights: (['Rough', 'Used'] as const).find((kind) => weighted.some(({ weights }) => weights === kind)),
    overall,
    ...(own.length > 0 && { own: score(own) }),
    nodes: alone.map(([name, result]): NodeScores => {
      if (typeof result === 'string' || !isComplete(result))
        return { name, skipped: hasTooFewSamples(result) ? 'NoSamples' : 'Failed' }
      const atHome = result.own && isComplete(result.own) ? score([result.own]) : {}
      return {
        name,
        ...score([result]),
        ...(own.length > 0 && { own: atHome }),
        ...(name === worst && { isWorst: true }),
      }
    }),
  }
}

/** A personal model is meant for its node's data, and no node meets all cases of a test set. */
function toHeldOut(result: AloneResult | string): AloneResult | string {
  return typeof result !== 'string' && result.own ? { ...result, ...result.own, own: undefined } : result
}

export function hasTooFewSamples(result: Scored | string): boolean {
  return typeof result !== 'string' && result.scoredOn === 'HeldOut' && result.samples < MIN_HELD_OUT
}

export function isComplete(result: Scored): boolean {
  return !hasTooFewSamples(result) && result.blocks.alone.length > 0 && result.blocks.federated.length > 0
}

export function pool(evaluations: Evaluations): Group | undefined {
  const all = evaluations.map(({ statistics }) => readWeighted(statistics?.values ?? {}).vectors)
  const [target] = all.flatMap((vectors) => decodeTarget(vectors) ?? [])
  const group = target && new Group(target)
  for (const vectors of all) group?.add(vectors, 0)
  return group
}

/** The baseline's constant comes from all nodes' training samples, so it knows nothing of the scored ones. */
function fitBaseline(training: Evaluations, name: string) {
  const fitted = pool(training)?.model.finish()
  const metric = findMetric(name)
  return (scored: Evaluations): { type?: string; value?: number | undefined } => {
    const group = pool(scored)
    const found = group && fitted && deriveBaseline(group.model.finish(), group.noChange.finish(), fitted)
    return found && metric
      ? { type: found.type, value: finalizeAll([metric], found.pooled).values[name] }
      : {}
  }
}

interface Scoring {
  readonly metric: string
  readonly findBaseline: ReturnType<typeof fitBaseline>
  readonly isPersonal: boolean
}

/** Held-out samples are pooled, each with its own node's model. On a test set, the nodes' scores are averaged. */
function scoreNodes(nodes: readonly Scored[], { metric, findBaseline, isPersonal }: Scoring): Scores {
  const isTestSet = nodes[0]?.scoredOn === 'TestSet'
  const pooled = isTestSet ? nodes.slice(0, 1) : nodes
  const list = (column: keyof Scored['blocks'], from = pooled): NodeEvaluation[][] => {
    const blocks = from.map((node) => node.blocks[column].map((block) => keepNeeded(block, metric)))
    return blocks.some(({ length }) => length === 0) ? [] : joinBlocks(blocks, from[0]?.arePeriods ?? false)
  }
  const score = (evaluations: Evaluations) =>
    summarizeEvaluations(evaluations, { metrics: [metric], minimumSamples: 0 }).metrics[metric]
  const estimate = (blocks: readonly Evaluations[], getScore = score): Estimate =>
    toEstimate(listSubsets(blocks).map((subset) => getScore(subset.flat())))
  const groups = isTestSet ? nodes.map((node) => [node]) : [nodes]
  const average = (column: 'alone' | 'federated') =>
    averageEstimates(groups.map((group) => estimate(list(column, group))))
  const alone = average('alone')
  const federated = isPersonal ? average('federated') : estimate(list('federated'))
  const baseline = estimate(list('federated'), (scored) => findBaseline(scored).value)
  const samples = sumBy(pooled, (node) => node.samples)
  const sampling = describeSampling(list('unweighted').flat(), metric, samples)
  const read = ({ value }: Estimate): number | undefined => (Number.isFinite(value) ? value : undefined)
  return {
    samples,
    baseline: read(baseline),
    start: score(list('start').flat()),
    alone: read(alone),
    federated: read(federated),
    overAlone: subtract(federated, alone, sampling),
    overBaseline: subtract(federated, baseline, sampling),
  }
}

/** Drops the score histograms unless the metric needs them, because merging them makes confidence intervals slow. */
function keepNeeded(block: NodeEvaluation, metric: string): NodeEvaluation {
  const { statistics } = block
  if (!statistics || findMetric(metric)?.needs === 'scores') return block
  const { [STATISTICS.scores.marker]: _marker, ...values } = statistics.values
  return { ...block, statistics: { ...statistics, values } }
}

/** Except in accuracy, all classes weigh the same, so a sample of the rarest class moves the score most. */
function describeSampling(unweighted: Evaluations, metric: string, samples: number): Sampling {
  const { target, classes = [] } = pool(unweighted)?.model.finish() ?? {}
  const countsAnswers = findMetric(metric)?.appliesTo === 'Classes' && !target?.isMask
  if (!countsAnswers || metric === 'accuracy') return { samples, countsAnswers }
  const sides = classes.flatMap((each) => [countLabels(each), each.trueNegatives + each.falsePositives])
  const rarest = sides.reduce((least, size) => (size > 0 ? Math.min(least, size) : least), samples)
  return { samples: Math.min(samples, classes.length * rarest), countsAnswers }
}
