// Combines the nodes' evaluations into the metrics of their pooled rows. The result has a bounded size and holds only
// finite numbers.
import type { EvaluationDetails, Statistics } from '../wire/generated/tributary.ts'
import { deriveBaseline } from './baseline.ts'
import { computeSpreads, describeClasses, findAnomalyThreshold } from './details.ts'
import { finalizeAll, Group } from './group.ts'
import type { Metric, Pooled } from './metric.ts'
import {
  explainIgnored,
  explainInapplicable,
  explainMissingSenders,
  explainNoStatistics,
  explainPartialBaseline,
} from './notes.ts'
import { type EvaluationSettings, listRequested, selectMetrics } from './settings.ts'
import { decodeTarget, readWeight, StatisticsPool } from './statistics/index.ts'
import { increment, type Vectors } from './statistics/statistic.ts'

type Values = Record<string, number>

/** One node's evaluation. Its statistics must have passed `validateStatistics`. */
export interface NodeEvaluation {
  readonly participant: string
  readonly samples: number
  readonly metrics: Readonly<Values>
  readonly statistics?: Statistics | undefined
}

export interface Summary {
  /** In alphabetical order. */
  readonly metrics: Values
  readonly details: EvaluationDetails
}

/** The few numbers that remain of a node once its statistics are added. */
interface NodeEntry extends Omit<NodeEvaluation, 'statistics'> {
  readonly group?: Group
  /** Applies if the node is not in the largest group. */
  readonly withheld: string
  readonly weight?: number | undefined
  /** The metrics of the node's own statistics. */
  readonly derived?: Values
}

const REASONS = new Set(['TooFewSamples', 'NoPredictions', 'NotFinite'])
const MAX_GROUPS = 8

/** The result does not depend on the order of `evaluations`. */
export function summarizeEvaluations(
  evaluations: readonly NodeEvaluation[],
  settings: EvaluationSettings | undefined,
): Summary {
  const aggregator = new EvaluationAggregator(settings)
  for (const each of evaluations.toSorted((a, b) => (a.participant < b.participant ? -1 : 1)))
    aggregator.add(each)
  return aggregator.summarize()
}

/** Summarizes without keeping the nodes' statistics. Add nodes in order of name: sums of floats depend on the order. */
export class EvaluationAggregator {
  readonly #settings: EvaluationSettings | undefined
  readonly #nodes: NodeEntry[] = []
  /** Honest nodes all describe the same target. The largest group counts, so one faulty node cannot displace it. */
  readonly #groups = new Map<string, Group>()

  /** Without `settings`, only the means that the nodes report are combined. */
  constructor(settings: EvaluationSettings | undefined) {
    this.#settings = settings
  }

  add({ participant, samples, metrics, statistics }: NodeEvaluation): void {
    const entry = { participant, samples, metrics, withheld: toReason(statistics) }
    const group = statistics && this.#findGroup(statistics.values)
    if (!group || !this.#settings) {
      this.#nodes.push(entry)
      return
    }
    const { values } = statistics
    group.add(values, samples)
    const own = new StatisticsPool(group.target).add(values).finish()
    const derived = finalizeAll(selectMetrics(this.#settings, group.target), own).values
    this.#nodes.push({ ...entry, group, weight: readWeight(values), derived })
  }

  summarize(): Summary {
    const settings = this.#settings
    const [group] = [...this.#groups.values()].sort((a, b) => b.nodes - a.nodes)
    const means = averageMeans(this.#nodes, group)
    const empty = { nodes: 0, samples: 0, withheld: {}, classes: [], confusion: [], spreads: [], notes: [] }
    if (!settings || this.#nodes.length === 0) return { metrics: sortKeys(means), details: empty }
    const others = this.#nodes.filter((node) => !group || node.group !== group)
    const withheld = countReasons(others)
    const spreads = this.#computeSpreads(group, settings.minimumSamples)
    const requested = listRequested(settings).filter(({ name }) => !(name in means))
    if (!group) {
      const notes = [explainNoStatistics(requested, withheld, settings.minimumSamples)]
      return { metrics: sortKeys(means), details: { ...empty, withheld, spreads, notes } }
    }
    const pooled = group.model.finish()
    const { metrics, details } = summarizeGroup(group, pooled, settings, means)
    const notes = [
      ...explainInapplicable(requested, group.target),
      ...explainIgnored(pooled, others.filter(({ samples }) => samples > 0).length),
      ...explainPartialBaseline(details.baseline, pooled, { group, others }),
      ...details.notes,
    ]
    return { metrics, details: { ...details, withheld, spreads, notes } }
  }

  #findGroup(vectors: Vectors): Group | undefined {
    const target = this.#settings && decodeTarget(vectors)
    if (!target) return undefined
    const key = JSON.stringify(target)
    if (!this.#groups.has(key) && this.#groups.size < MAX_GROUPS) this.#groups.set(key, new Group(target))
    return this.#groups.get(key)
  }

  /** Leaves out nodes with few samples, whose metrics are noise and would reveal those samples in the status. */
  #computeSpreads(group: Group | undefined, minimumSamples: number): EvaluationDetails['spreads'] {
    const nodes = this.#nodes.filter(
      ({ samples, withheld }) => samples >= minimumSamples && withheld !== 'TooFewSamples',
    )
    return computeSpreads(
      nodes.map((node) => ({
        node: node.participant,
        metrics: { ...(node.group === group && node.derived), ...node.metrics },
      })),
    )
  }
}

function toReason(statistics: Statistics | undefined): string {
  if (!statistics) return 'NotSupported'
  if (statistics.withheld === '') return 'Inconsistent'
  // Unknown reasons share one key, which bounds the size of the status.
  return REASONS.has(statistics.withheld) ? statistics.withheld : 'Other'
}

function countReasons(nodes: readonly NodeEntry[]): Values {
  const counts = new Map<string, number>()
  for (const { withheld } of nodes) increment(counts, withheld)
  return sortKeys(Object.fromEntries(counts))
}

/** Weights each node by its samples. If labels are ignored, only statistics tell how many samples count. */
function averageMeans(nodes: readonly NodeEntry[], group: Group | undefined): Values {
  const sums = new Map<string, number>()
  const weights = new Map<string, number>()
  const weigh = (node: NodeEntry): number => {
    if (!group?.target.ignores) return node.samples
    return node.group === group ? (node.weight ?? 0) : 0
  }
  for (const node of nodes) {
    for (const [name, value] of Object.entries(node.metrics)) {
      increment(sums, name, weigh(node) * value)
      increment(weights, name, weigh(node))
    }
  }
  const means = [...sums].map(([name, total]) => [name, total / (weights.get(name) ?? 0)] as const)
  return Object.fromEntries(means.filter(([, mean]) => Number.isFinite(mean)))
}

function summarizeGroup(group: Group, pooled: Pooled, settings: EvaluationSettings, means: Values) {
  // The means are reported even if they are not chosen, so the baseline has them too.
  const selected = selectMetrics(
    { ...settings, also: [...(settings.also ?? []), ...Object.keys(means)] },
    group.target,
  )
  const derived = selected.filter(({ name }) => !(name in means))
  const computed = finalizeAll(derived, pooled)
  const classes = describeClasses(pooled, group.confusion)
  const anomalies = findAnomalyThreshold(group.anomalyScores, settings.anomalyQuantile)
  const missing = derived.flatMap((metric) => explainMissingSenders(metric, group))
  return {
    metrics: sortKeys({ ...means, ...computed.values }),
    details: {
      nodes: group.nodes,
      samples: group.samples,
      ...computeBaseline(group, pooled, selected),
      ...classes,
      ...anomalies,
      notes: [...missing, ...computed.notes, ...classes.notes, ...anomalies.notes],
    },
  }
}

function computeBaseline(
  group: Group,
  model: Pooled,
  metrics: readonly Metric[],
): Pick<EvaluationDetails, 'baseline'> {
  const found = deriveBaseline(model, group.noChange.finish())
  if (!found) return {}
  // The baseline can have scores although the model's are left out.
  const { values } = finalizeAll(
    metrics.filter(({ needs }) => needs && model[needs]),
    found.pooled,
  )
  return Object.keys(values).length === 0 ? {} : { baseline: { type: found.type, metrics: sortKeys(values) } }
}

function sortKeys(values: Readonly<Values>): Values {
  return Object.fromEntries(Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1)))
}
