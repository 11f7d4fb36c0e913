// Combines the nodes' evaluations into the metrics of their pooled rows. The result has a bounded size and holds only
// finite numbers.
import type { EvaluationDetails, Ratio, Statistics } from '../wire/generated/tributary.ts'
import { WITHHELD_REASONS } from './accumulator.ts'
import { deriveBaseline } from './baseline.ts'
import { measureClassWeights } from './class-weights.ts'
import { computeSpreads, describeClasses, findAnomalyThreshold } from './details.ts'
import { finalizeAll, Group } from './group.ts'
import type { Metric, Pooled, Target } from './metric.ts'
import {
  explainIgnored,
  explainInapplicable,
  explainMissingSenders,
  explainNoStatistics,
  explainPartialBaseline,
  explainWeights,
} from './notes.ts'
import { type EvaluationSettings, listRequested, selectMetrics, type TrainerMetric } from './settings.ts'
import { decodeTarget, readWeight, StatisticsPool } from './statistics/index.ts'
import { increment, type Vectors } from './statistics/statistic.ts'
import {
  adaptToTrainer,
  explainNoTrainerStatistics,
  explainTrainerSenders,
  explainUnreported,
  listFromStatistics,
} from './trainer.ts'
import { readWeighted } from './weights.ts'
import { sortKeys } from '#util/sorted-json.ts'

type Values = Record<string, number>

/** One node's evaluation. Its statistics must have passed `validateStatistics`. */
export interface NodeEvaluation {
  readonly participant: string
  readonly samples: number
  readonly metrics: Readonly<Values>
  /** Defaults to the ratios in `statistics`. */
  readonly ratios?: Readonly<Record<string, Ratio>> | undefined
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
  /** The mean weight of the node's samples, if it sent statistics. */
  readonly meanWeight?: number
  /** The metrics of the node's own statistics. */
  readonly derived?: Values
}

const REASONS = new Set<string>(WITHHELD_REASONS)
const MAX_GROUPS = 8

/** The result does not depend on the order of `evaluations`. */
export function summarizeEvaluations(
  evaluations: readonly NodeEvaluation[],
  settings: EvaluationSettings | undefined,
  declared?: readonly TrainerMetric[],
): Summary {
  const aggregator = new EvaluationAggregator(settings, declared)
  for (const each of evaluations.toSorted((a, b) => (a.participant < b.participant ? -1 : 1)))
    aggregator.add(each)
  return aggregator.summarize()
}

/** Summarizes without keeping the nodes' statistics. Add nodes in order of name: sums of floats depend on the order. */
export class EvaluationAggregator {
  readonly #settings: EvaluationSettings | undefined
  readonly #declared: readonly TrainerMetric[] | undefined
  readonly #nodes: NodeEntry[] = []
  /** Honest nodes all describe the same target. The largest group counts, so one faulty node cannot displace it. */
  readonly #groups = new Map<string, Group>()

  /**
   * Without `settings`, only the means and ratios that the nodes report are combined.
   * @param declared set if a container trainer evaluates
   */
  constructor(settings: EvaluationSettings | undefined, declared?: readonly TrainerMetric[]) {
    this.#settings = settings
    this.#declared = declared
  }

  add({
    participant,
    samples,
    metrics,
    statistics,
    ratios = statistics?.ratios?.values,
  }: NodeEvaluation): void {
    const withheld = toReason(statistics, this.#declared !== undefined)
    const entry = { participant, samples, metrics, ratios, withheld }
    const group = statistics && this.#findGroup(statistics.values)
    if (!group || !this.#settings) {
      this.#nodes.push(entry)
      return
    }
    const { vectors: values, meanWeight, hasRoughWeights } = readWeighted(statistics.values)
    group.add(values, samples, { meanWeight, hasRoughWeights })
    const own = new StatisticsPool(group.target).add(values).finish()
    const derived = finalizeAll(
      select({ settings: this.#settings, declared: this.#declared }, group.target),
      own,
    ).values
    this.#nodes.push({ ...entry, group, weight: readWeight(values), meanWeight: meanWeight ?? 1, derived })
  }

  summarize(): Summary {
    const { metrics, details } = this.#summarize()
    const settings = this.#settings
    const declared = this.#declared
    if (!settings || !declared) return { metrics, details }
    const means = listRequested(settings).flatMap(({ name, needs }) => (needs ? [] : [name]))
    const unreported = explainUnreported([...declared.map(({ as }) => as), ...means], this.#nodes, metrics)
    return { metrics, details: { ...details, notes: [...unreported, ...details.notes] } }
  }

  #summarize(): Summary {
    const settings = this.#settings
    const declared = this.#declared
    const [group] = [...this.#groups.values()].sort((a, b) => b.nodes - a.nodes)
    const means = averageMeans(this.#nodes, group)
    const empty = {
      nodes: 0,
      samples: 0,
      withheld: {},
      classes: [],
      confusion: [],
      spreads: [],
      notes: [],
      classWeights: [],
    }
    if (!settings || this.#nodes.length === 0) return { metrics: sortKeys(means), details: empty }
    const others = this.#nodes.filter((node) => !group || node.group !== group)
    const withheld = countReasons(others)
    const spreads = this.#computeSpreads(group, settings.minimumSamples)
    const requested = (declared ? listFromStatistics : listRequested)(settings).filter(
      ({ name }) => !(name in means),
    )
    if (!group) {
      const absence = describeAbsence({ settings, declared }, requested, withheld)
      return { metrics: sortKeys(means), details: { ...empty, spreads, ...absence } }
    }
    const pooled = group.model.finish()
    const { metrics, details } = summarizeGroup(group, pooled, { settings, declared }, means)
    const notes = [
      ...explainInapplicable(requested, group.target),
      ...explainWeights(group, settings.minimumSamples),
      ...explainIgnored(pooled, others.filter(({ samples }) => samples > 0).length, group.meanWeight),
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
      this.#declared,
    )
  }
}

interface Context {
  readonly settings: EvaluationSettings
  readonly declared: readonly TrainerMetric[] | undefined
}

function select({ settings, declared }: Context, target: Target): Metric[] {
  const selected = selectMetrics(settings, target)
  return declared ? selected.map(adaptToTrainer) : selected
}

/** Explains why no node sent statistics. A trainer need not send any if it reports all requested metrics itself. */
function describeAbsence(
  { settings: { minimumSamples }, declared }: Context,
  requested: readonly Metric[],
  withheld: Values,
): Pick<EvaluationDetails, 'withheld' | 'notes'> {
  if (!declared) return { withheld, notes: [explainNoStatistics(requested, withheld, minimumSamples)] }
  if (requested.length === 0) return { withheld: {}, notes: [] }
  return { withheld, notes: explainNoTrainerStatistics(requested, withheld, minimumSamples) }
}

function toReason(statistics: Statistics | undefined, isTrainer: boolean): string {
  if (!statistics) return isTrainer ? 'NotSent' : 'NotSupported'
  if (statistics.withheld === '') return 'Inconsistent'
  // Unknown reasons share one key, which bounds the size of the status.
  return REASONS.has(statistics.withheld) ? statistics.withheld : 'Other'
}

function countReasons(nodes: readonly NodeEntry[]): Values {
  const counts = new Map<string, number>()
  for (const { withheld } of nodes) increment(counts, withheld)
  return sortKeys(Object.fromEntries(counts))
}

/**
 * Weights each node by the total weight of its samples, or by the count of a ratio. A node without statistics gets the
 * others' mean weight. If labels are ignored, only statistics tell how many samples count.
 */
function averageMeans(nodes: readonly NodeEntry[], group: Group | undefined): Values {
  const sums = new Map<string, number>()
  const weights = new Map<string, number>()
  const weigh = (node: NodeEntry): number => {
    if (!group?.target.ignores) return node.samples * (node.meanWeight ?? group?.meanWeight ?? 1)
    return node.group === group ? (node.weight ?? 0) : 0
  }
  for (const node of nodes) {
    const count = weigh(node)
    const means = Object.entries(node.metrics).map(
      ([name, mean]) => [name, { sum: count * mean, count }] as const,
    )
    for (const [name, ratio] of new Map([...means, ...Object.entries(node.ratios ?? {})])) {
      increment(sums, name, ratio.sum)
      increment(weights, name, ratio.count)
    }
  }
  const means = [...sums].map(([name, total]) => [name, total / (weights.get(name) ?? 0)] as const)
  return Object.fromEntries(means.filter(([, mean]) => Number.isFinite(mean)))
}

function summarizeGroup(group: Group, pooled: Pooled, { settings, declared }: Context, means: Values) {
  // The means are reported even if they are not chosen, so the baseline has them too.
  const also = [...(settings.also ?? []), ...Object.keys(means)]
  const selected = select({ settings: { ...settings, also }, declared }, group.target)
  const derived = selected.filter(({ name }) => !(name in means))
  const computed = finalizeAll(derived, pooled)
  const classes = describeClasses(pooled, group.confusion, group.meanWeight)
  const anomalies = findAnomalyThreshold(group.anomalyScores, settings.anomalyQuantile)
  const explain = declared ? explainTrainerSenders : explainMissingSenders
  const missing = derived.flatMap((metric) => explain(metric, group))
  return {
    metrics: sortKeys({ ...means, ...computed.values }),
    details: {
      nodes: group.nodes,
      samples: group.samples,
      ...computeBaseline(group, pooled, selected),
      ...classes,
      ...anomalies,
      classWeights: settings.storesClassWeights ? measureClassWeights(pooled, group) : [],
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
