// The seam for statistics, and helpers for their vectors.
import type { Statistic } from '../../wire/generated/tributary.ts'
import type { Target } from '../metric.ts'

/** Vectors by name: what a node sends. */
export type Vectors = Readonly<Record<string, Statistic>>

/** A batch in the form that collectors read, with one element per label value. */
export interface Observations {
  /** Class indices or numbers. NaN: ignored. */
  readonly labels: Float64Array
  /** Class indices or numbers. */
  readonly predicted: Float64Array
  /** One logit per label value, or one per label value and class. */
  readonly logits: ArrayLike<number>
  /** The weight of each label value's sample. Default: 1. */
  readonly weights?: Float64Array | undefined
}

/** Validates a count, or for a node with sample weights a sum of weights. */
export type IsAmount = (value: number) => boolean

export interface Collector {
  add(batch: Observations, rows: number): void
  finish(): Vectors
}

export interface StatisticKind<Sum> {
  /** A node has this statistic if it sent the vector of this name. */
  readonly marker: string
  /** Why a node may send nothing although it was asked. */
  readonly limit?: string
  /**
   * @param minimum the fewest values that a mean may cover
   * @param classWeights the factors by which the model overstates each class's odds
   */
  collect(target: Target, minimum: number, classWeights?: readonly number[]): Collector | undefined
  /** Called only with well-formed vectors that include the marker. */
  isValid(vectors: Vectors, target: Target, isAmount: IsAmount): boolean
  createPool(target: Target): Pool<Sum>
}

/** Sums the valid vectors of one node after another, without keeping them. */
export interface Pool<Sum> {
  add(vectors: Vectors): void
  finish(): Sum
}

export function toDense(values: Iterable<number>): Statistic {
  const list = [...values]
  return { length: list.length, indices: [], values: list }
}

export function toSparse(length: number, entries: Iterable<readonly [number, number]>): Statistic {
  const sorted = [...entries].filter(([, value]) => value !== 0).sort(([a], [b]) => a - b)
  return { length, indices: sorted.map(([index]) => index), values: sorted.map(([, value]) => value) }
}

/** Adds a vector of counts to `sums`. */
export function addCounts(sums: Map<number, number>, vector: Statistic | undefined): void {
  const { indices = [], values = [] } = vector ?? {}
  for (const [at, value] of values.entries()) if (value !== 0) increment(sums, indices[at] ?? at, value)
}

export function increment<Key>(counts: Map<Key, number>, key: Key, amount = 1): void {
  counts.set(key, (counts.get(key) ?? 0) + amount)
}

const MAX_COUNT = 1e12

export function isCount(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= MAX_COUNT
}

export function isCountVector(vector: Statistic | undefined, length: number, isAmount = isCount): boolean {
  return vector?.length === length && vector.values.every(isAmount)
}

/** Returns the values of a vector that lists all its elements; otherwise none. */
export function readDense(vector: Statistic | undefined): readonly number[] {
  return vector && vector.values.length === vector.length ? vector.values : []
}
