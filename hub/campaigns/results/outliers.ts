// Names the nodes whose update or loss is far above the others'. A value is an outlier if it exceeds both
//  - a multiple of the round's typical value: the upper quartile, or the second highest of up to 5 nodes, and
//  - the typical value of every earlier round, because nodes with easy data converge long before the others.
// The multiple grows in a large and diverse fleet, whose most extreme healthy node is farther out.
// Findings accumulate. Once a bad update is merged, all nodes have a high loss and the cause no longer stands out.
import type { OutliersRecord } from '#federation/coordinator/store/results.ts'
import { formatValue } from '#federation/coordinator/summary/largest-update.ts'

export interface RoundValues {
  readonly round: number
  /** Whether the loss is a cross-entropy, which grows linearly with the error and has an absolute scale. */
  readonly isClassification: boolean
  readonly updates: readonly UpdateValues[]
  readonly evaluationLosses: readonly NodeValue[]
  /** Nodes whose training diverged. */
  readonly diverged: readonly string[]
}

interface UpdateValues {
  readonly participant: string
  readonly steps: number
  /** Absent if a container trainer reported none. */
  readonly loss: number | undefined
  readonly norm?: number | undefined
}

type NodeValue = readonly [node: string, value: number]

interface Rule {
  readonly label: string
  readonly factor: number
  /** Values up to this are never outliers. */
  readonly floor: number
}

export const MAX_OUTLIERS = 50
const SMALL_FLEET = 10
const NORM = { label: 'update norm', factor: 10, floor: 0 }
/** Guessing among 20,000 classes has a cross-entropy of 10. */
const CROSS_ENTROPY = { factor: 10, floor: 10 }
/** Ten times the error, squared. */
const OTHER_LOSS = { factor: 100, floor: 0 }

const NO_OUTLIERS: OutliersRecord = { nodes: [], peaks: {} }

/** `first` replaces the other findings about its nodes, because it is their cause. */
export function prependOutliers(
  first: OutliersRecord['nodes'],
  { nodes, peaks }: OutliersRecord,
): OutliersRecord {
  const named = new Set(first.map(({ node }) => node))
  return { nodes: [...first, ...nodes.filter(({ node }) => !named.has(node))].slice(0, MAX_OUTLIERS), peaks }
}

/** Adds a round's outliers to the earlier ones. Each node keeps its first finding. */
export function addOutliers(values: RoundValues, earlier = NO_OUTLIERS): OutliersRecord {
  const { round, updates, evaluationLosses, isClassification } = values
  const peaks = { ...earlier.peaks }
  const loss = isClassification ? CROSS_ENTROPY : OTHER_LOSS
  const trainingLosses = updates.flatMap(({ participant, loss: value }): NodeValue[] =>
    value === undefined ? [] : [[participant, value]],
  )
  const largeUpdates = findLargeUpdates(updates, peaks)
  const training = compare(trainingLosses, { ...loss, label: 'training loss' }, peaks)
  const evaluation = compare(evaluationLosses, { ...loss, label: 'evaluation loss' }, peaks)
  // After a huge update, evaluation losses are erratic on all nodes.
  const all = [
    ...largeUpdates,
    ...training,
    ...describeDiverged(values),
    ...(largeUpdates.length > 0 ? [] : evaluation),
  ]
  const known = new Set(earlier.nodes.map(({ node }) => node))
  const added = [...Map.groupBy(all, ({ node }) => node)]
    .filter(([node]) => !known.has(node))
    .map(([node, findings]) => ({ node, round, message: findings.map(({ message }) => message).join('; ') }))
  // The last place goes to the newest round, so that a full list can still name the cause of a diverged merge.
  const kept = added.length > 0 ? earlier.nodes.slice(0, MAX_OUTLIERS - 1) : earlier.nodes
  return { nodes: [...kept, ...added].slice(0, MAX_OUTLIERS), peaks }
}

interface Finding {
  readonly node: string
  readonly message: string
}

/** A node with more data takes more steps, so its update must also be far larger per step. */
function findLargeUpdates(updates: readonly UpdateValues[], peaks: Record<string, number>): Finding[] {
  const measured = updates.flatMap(({ participant, norm, steps }) =>
    norm === undefined ? [] : [{ participant, norm, perStep: norm / steps }],
  )
  const limit = NORM.factor * findTypical(measured.map(({ perStep }) => perStep))
  const fast = new Set(
    measured.filter(({ perStep }) => perStep > limit).map(({ participant }) => participant),
  )
  const norms = measured.map(({ participant, norm }): NodeValue => [participant, norm])
  return compare(norms, NORM, peaks).filter(({ node }) => fast.has(node))
}

/** Returns the findings, highest value first, and raises the quantity's entry in `peaks`. */
function compare(values: readonly NodeValue[], rule: Rule, peaks: Record<string, number>): Finding[] {
  if (values.length < 2) return []
  const { label, factor, floor } = rule
  // A loss that the model computes itself can be negative.
  const sizes = values.map(([, value]) => Math.abs(value))
  const typical = findTypical(sizes)
  const peak = peaks[label] ?? 0
  peaks[label] = Math.max(peak, typical)
  const limit = Math.max(factor * computeAllowance(sizes) * typical, floor, peak)
  return values
    .filter(([, value]) => value > limit)
    .sort(([a, first], [b, second]) => second - first || (a < b ? -1 : 1))
    .map(([node, value]) => ({
      node,
      message: `its ${label} is ${formatValue(value)}, against ${formatValue(typical)} on the other nodes`,
    }))
}

function findTypical(values: readonly number[]): number {
  return findQuantile(values, 0.75)
}

/** The squared ratio of the quartiles covers a log-normal tail. The cap keeps nodes with nearly 0 from hiding a fault. */
function computeAllowance(values: readonly number[]): number {
  const cap = Math.sqrt(Math.max(1, values.length / SMALL_FLEET))
  const lower = findQuantile(values, 0.25)
  return lower === 0 ? cap : Math.min(cap, (findTypical(values) / lower) ** 2)
}

function findQuantile(values: readonly number[], quantile: number): number {
  return Float64Array.from(values).sort()[Math.floor(quantile * (values.length - 1))] ?? 0
}

/** If most nodes diverge, the cause is the campaign's settings and not a node. */
function describeDiverged({ diverged, updates }: RoundValues): Finding[] {
  if (diverged.length > updates.length) return []
  const others = updates.length === 1 ? '1 other node' : `${updates.length} other nodes`
  return diverged
    .toSorted()
    .map((node) => ({ node, message: `its training diverged, but not that of ${others}` }))
}
