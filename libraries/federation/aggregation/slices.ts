// Chooses slice lengths that keep a merge within its memory budget. The slice length never affects the result.
import { GRAM_BLOCK } from '#kernels/kernels.ts'
import type { Combination, Combinations } from './strategy.ts'

/** This value and MAX_SLICE gave the fastest file merges. Larger reads save system calls but overflow L2 cache. */
export const UPDATES_PER_PASS = 5

const MAX_SLICE = 128 * 1024
const MIN_SLICE = 64
const FLOAT32 = Float32Array.BYTES_PER_ELEMENT
const FLOAT64 = Float64Array.BYTES_PER_ELEMENT

export interface Slice {
  readonly start: number
  readonly length: number
}

export function* iterateSlices(start: number, end: number, maxSlice: number): Generator<Slice> {
  for (let at = start; at < end; at += maxSlice) yield { start: at, length: Math.min(maxSlice, end - at) }
}

export function updatesInMemory(combination: Combination): number {
  return combination.how === 'WeightedSum' ? UPDATES_PER_PASS : combination.members.length
}

export interface Budget {
  /** Number of values per vector. */
  readonly length: number
  readonly memoryBytes: number
}

/**
 * Maximum slice length for the combining pass. Update slices get half of the budget, or the measuring pass's buffer if
 * that is larger. Aggregates, base, new parameters and server state share the rest.
 * @param taken size in bytes of the measuring pass's buffer, which is reused
 */
export function combiningSlice(
  combinations: Combinations,
  stateVectors: number,
  { length, memoryBytes, taken }: Budget & { readonly taken: number },
): number {
  const all = [combinations.trainable, combinations.running, ...combinations.sections]
  const updates = Math.max(...all.map(updatesInMemory))
  const aggregates = 1 + combinations.sections.length
  const others = aggregates * FLOAT64 + (3 + stateVectors) * FLOAT32
  const rows = Math.max(memoryBytes / 2, taken)
  return Math.min(
    fitSlice(updates * FLOAT32, { length, memoryBytes: rows }),
    fitSlice(others, { length, memoryBytes: memoryBytes - rows }),
  )
}

/** Pairwise strategies store three float64 values per pair: inner product, distance and sorted distance. */
export function pairsBytes(updates: number): number {
  return updates ** 2 * 3 * FLOAT64
}

/** Maximum slice length for the measuring pass: a multiple of GRAM_BLOCK, unless the whole vector fits. */
export function measuringSlice(updates: number, budget: Budget): number {
  const { length, memoryBytes } = budget
  const affordable = fitSlice(updates * FLOAT32, { length, memoryBytes: memoryBytes / 2 })
  if (affordable >= length) return affordable
  return Math.max(1, Math.floor(affordable / GRAM_BLOCK)) * GRAM_BLOCK
}

function fitSlice(bytesPerValue: number, { length, memoryBytes }: Budget): number {
  const affordable = Math.floor(memoryBytes / bytesPerValue)
  return Math.max(1, Math.min(length, MAX_SLICE, Math.max(MIN_SLICE, affordable)))
}
