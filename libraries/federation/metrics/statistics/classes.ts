// Counts of hits and misses per class, and the confusion matrix. Only classes that occur are sent.
import { sumBy } from '#util/sum.ts'
import type { Statistic } from '../../wire/generated/tributary.ts'
import type { ClassCounts, Target } from '../metric.ts'
import {
  addCounts,
  type Collector,
  increment,
  type IsAmount,
  isCountVector,
  type Observations,
  type Pool,
  type StatisticKind,
  toSparse,
  type Vectors,
} from './statistic.ts'

export const MAX_CONFUSION_CLASSES = 32
const MAX_COUNTS = 60_000
/** Sums of weights depend on their order by up to this share. */
const ROUNDING = 1e-9

// Each class has four slots. With Classes, true negatives follow from the others and are not sent.
const TRUE_POSITIVE = 0
const FALSE_POSITIVE = 1
const FALSE_NEGATIVE = 2
const TRUE_NEGATIVE = 3
const SLOTS = 4

export const classes: StatisticKind<ClassCounts[]> = {
  marker: 'classes',
  limit: `a node has more than ${MAX_COUNTS} class counts`,
  collect: (target) => (target.kind === 'Labels' ? collectLabels(target) : collectClasses(target)),
  isValid(vectors, target, isAmount) {
    if (!isCountVector(vectors['classes'], SLOTS * target.size, isAmount)) return false
    if (target.kind === 'Labels') return true
    const pool = createPool(target)
    pool.add(vectors)
    const counts = pool.finish()
    const wrong = sumBy(counts, (each) => each.falsePositives)
    const missed = sumBy(counts, (each) => each.falseNegatives)
    return Math.abs(wrong - missed) <= ROUNDING * missed
  },
  createPool,
}

export function isConfusionMatrix(vector: Statistic, target: Target, isAmount: IsAmount): boolean {
  return hasConfusion(target) && isCountVector(vector, target.size ** 2, isAmount)
}

/** @param rows counts by label, then by prediction */
export function fromConfusion(rows: readonly (readonly number[])[], target: Target): Vectors {
  const counts = new Map<number, number>()
  for (const [label, row] of rows.entries()) {
    for (const [prediction, cell] of row.entries()) {
      if (cell === 0) continue
      increment(counts, SLOTS * label + (label === prediction ? TRUE_POSITIVE : FALSE_NEGATIVE), cell)
      if (label !== prediction) increment(counts, SLOTS * prediction + FALSE_POSITIVE, cell)
    }
  }
  return {
    classes: toSparse(SLOTS * target.size, counts),
    ...(hasConfusion(target) && { confusion: toSparse(target.size ** 2, rows.flat().entries()) }),
  }
}

function hasConfusion({ kind, size }: Target): boolean {
  return kind === 'Classes' && size <= MAX_CONFUSION_CLASSES
}

function collectClasses(target: Target): Collector {
  const { size } = target
  const counts = new Float64Array(SLOTS * size)
  const confusion = hasConfusion(target) ? new Float64Array(size * size) : undefined
  return {
    add({ labels, predicted, weights }: Observations) {
      for (let at = 0; at < labels.length; at++) {
        const label = labels[at] as number
        const prediction = predicted[at] as number
        if (Number.isNaN(label)) continue
        const weight = weights?.[at]
        if (confusion) count(confusion, label * size + prediction, weight)
        count(counts, SLOTS * label + (label === prediction ? TRUE_POSITIVE : FALSE_NEGATIVE), weight)
        if (label !== prediction) count(counts, SLOTS * prediction + FALSE_POSITIVE, weight)
      }
    },
    finish: () => ({
      ...toVectors(counts),
      ...(confusion && { confusion: toSparse(confusion.length, confusion.entries()) }),
    }),
  }
}

function collectLabels({ size }: Target): Collector {
  const counts = new Float64Array(SLOTS * size)
  return {
    add({ labels, predicted, weights }: Observations) {
      for (let at = 0; at < labels.length; at++) {
        const label = labels[at] as number
        const isPredicted = predicted[at] === 1
        const first = SLOTS * (at % size)
        const weight = weights?.[at]
        if (label === 1) count(counts, first + (isPredicted ? TRUE_POSITIVE : FALSE_NEGATIVE), weight)
        else if (label === 0) count(counts, first + (isPredicted ? FALSE_POSITIVE : TRUE_NEGATIVE), weight)
      }
    },
    finish: () => toVectors(counts),
  }
}

function count(counts: Float64Array, at: number, weight = 1): void {
  const cells = counts
  cells[at] = (counts[at] as number) + weight
}

function toVectors(counts: Float64Array): Vectors {
  const vector = toSparse(counts.length, counts.entries())
  return vector.values.length > MAX_COUNTS ? {} : { classes: vector }
}

function createPool(target: Target): Pool<ClassCounts[]> {
  const sums = new Map<number, number>()
  return { add: (vectors) => addCounts(sums, vectors['classes']), finish: () => toClassCounts(sums, target) }
}

function toClassCounts(sums: ReadonlyMap<number, number>, { kind }: Target): ClassCounts[] {
  const slotTotals = new Map<number, number>()
  for (const [at, value] of sums) increment(slotTotals, at % SLOTS, value)
  const total = (slotTotals.get(TRUE_POSITIVE) ?? 0) + (slotTotals.get(FALSE_NEGATIVE) ?? 0)
  const indices = new Set([...sums.keys()].map((at) => Math.floor(at / SLOTS)))
  return [...indices]
    .sort((a, b) => a - b)
    .map((index) => {
      const read = (slot: number): number => sums.get(SLOTS * index + slot) ?? 0
      const truePositives = read(TRUE_POSITIVE)
      const falsePositives = read(FALSE_POSITIVE)
      const falseNegatives = read(FALSE_NEGATIVE)
      const rest = total - truePositives - falsePositives - falseNegatives
      const trueNegatives = kind === 'Labels' ? read(TRUE_NEGATIVE) : rest
      return { index, truePositives, falsePositives, falseNegatives, trueNegatives }
    })
}
