// Makes the rounds of a campaign comparable although different nodes evaluate them. Otherwise a round that only easy
// nodes have evaluated would be the best, and until.patience would end the campaign soon after. Pure.
import type { EvaluationRecord, ResultsRecord } from '#federation/coordinator/store/results.ts'
import { sumBy } from '#util/sum.ts'

type Ranking = NonNullable<ResultsRecord['ranking']>

interface RankedRound {
  readonly number: number
  readonly metric: string
  /** The metric over the nodes that have evaluated the round. */
  readonly value: number | undefined
  readonly evaluations: readonly Pick<EvaluationRecord, 'participant' | 'samples' | 'metrics'>[]
}

/** Each absent node counts with its newest value. Returns `earlier` unless nodes report the metric as a mean. */
export function rankRound(earlier: Ranking | undefined, round: RankedRound): Ranking | undefined {
  const { number, metric, value, evaluations } = round
  const present = evaluations
    .filter(({ samples, metrics }) => samples > 0 && Number.isFinite(metrics[metric]))
    .map(({ participant: node, samples, metrics }) => ({ node, samples, value: metrics[metric] ?? 0 }))
  if (value === undefined || present.length === 0) return earlier
  const known = earlier?.metric === metric ? earlier.nodes : []
  const byNode = new Map([...known, ...present].map((each) => [each.node, each]))
  const nodes = [...byNode.values()].sort((a, b) => (a.node < b.node ? -1 : 1))
  const isPresent = new Set(present)
  // The difference is exactly 0 if no node is absent, so the best round is then the one that the curve shows.
  const shift = getMean(nodes) - getMean(nodes.filter((each) => isPresent.has(each)))
  const hasNewcomer = known.length > 0 && nodes.length > known.length
  return {
    metric,
    round: number,
    value: value + shift,
    since: hasNewcomer ? number : (earlier?.since ?? 1),
    nodes,
  }
}

function getMean(nodes: Ranking['nodes']): number {
  return sumBy(nodes, ({ samples, value }) => samples * value) / sumBy(nodes, ({ samples }) => samples)
}
