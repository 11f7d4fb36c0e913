// Combines the verdicts of one campaign with several seeds. Pure.
import type { Difference, NodeScores, Scores, ShownVerdict } from '#insights/verdict/verdict.ts'
import { sum, sumBy } from '#util/sum.ts'
import { T_QUANTILES } from './jackknife.ts'

/** @param others undefined for a seed without a verdict */
export function addSeeds(first: ShownVerdict, others: readonly (ShownVerdict | undefined)[]): ShownVerdict {
  const isAlike = (other: ShownVerdict | undefined): other is ShownVerdict =>
    other?.overall.federated !== undefined &&
    (['metric', 'scoredOn', 'notCompared'] as const).every((key) => other[key] === first[key])
  const all = [first, ...others.filter(isAlike)]
  const overall = all.map((verdict) => verdict.overall)
  const own = all.flatMap((verdict) => verdict.own ?? [])
  const getSpread = (key: 'alone' | 'federated') =>
    computeDeviation(overall.flatMap((each) => each[key] ?? []))
  return {
    ...first,
    isStorable: all.every(({ isStorable }) => isStorable),
    seeds: {
      count: all.length,
      failed: others.length + 1 - all.length,
      overall: averageScores(overall),
      ...(own.length > 0 && { own: averageScores(own) }),
      nodes: first.nodes.map((node) => averageNode(node, all)),
      spread: { alone: getSpread('alone'), federated: getSpread('federated') },
    },
  }
}

/** Other seeds may select other nodes, so a node's means are over the seeds in which it trained alone. */
function averageNode(first: NodeScores, verdicts: readonly ShownVerdict[]): NodeScores {
  const { name } = first
  const all = verdicts.flatMap(({ nodes }) => nodes.filter((node) => node.name === name && !node.skipped))
  if (all.length === 0) return first
  const own = all.flatMap((node) => node.own ?? [])
  return {
    name,
    isWorst: first.isWorst,
    ...averageScores(all),
    ...(own.length > 0 && { own: averageScores(own) }),
  }
}

/** A metric can be undefined on the samples that one seed holds out. All means then leave that seed out. */
function averageScores(given: readonly Scores[]): Scores {
  const all = given.some(({ overAlone }) => overAlone) ? given.filter(({ overAlone }) => overAlone) : given
  const average = (key: keyof Omit<Scores, 'overAlone' | 'overBaseline'>) =>
    computeMean(all.flatMap((each) => each[key] ?? []))
  const samples = average('samples')
  return {
    seeds: all.length,
    samples: samples && Math.round(samples),
    baseline: average('baseline'),
    start: average('start'),
    alone: average('alone'),
    federated: average('federated'),
    overAlone: averageDifferences(all.flatMap(({ overAlone }) => overAlone ?? [])),
    overBaseline: averageDifferences(all.flatMap(({ overBaseline }) => overBaseline ?? [])),
  }
}

/** All seeds use the same data, so more seeds do not reduce the samples' noise. The t interval of their mean adds to it. */
function averageDifferences(all: readonly Difference[]): Difference | undefined {
  const values = all.map(({ value }) => value)
  const value = computeMean(values)
  if (value === undefined) return undefined
  const ofSamples = Math.sqrt(sumBy(all, ({ margin = NaN }) => margin ** 2) / all.length)
  const ofSeeds =
    ((T_QUANTILES[all.length - 2] ?? NaN) * (computeDeviation(values) ?? NaN)) / Math.sqrt(all.length)
  const margin = Math.hypot(ofSamples, ofSeeds)
  return Number.isFinite(margin) ? { value, margin } : { value }
}

function computeMean(values: readonly number[]): number | undefined {
  return values.length > 0 ? sum(values) / values.length : undefined
}

function computeDeviation(values: readonly number[]): number | undefined {
  const mean = computeMean(values) ?? 0
  return values.length < 2
    ? undefined
    : Math.sqrt(sumBy(values, (value) => (value - mean) ** 2) / (values.length - 1))
}
