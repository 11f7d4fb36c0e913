// Histograms from which the hub calibrates a quantized form. Each side of each activation has one: it counts the samples
// by how far the activation reaches from 0, in multiples of the source file's range. The bins are fixed, so the
// histograms add up. Every bin that a node sends holds at least `minimum` samples, so no extreme sample shows.
import { sum } from '#util/sum.ts'
import type { Statistic } from '../../wire/generated/tributary.ts'
import { addCounts, increment, toSparse } from './statistic.ts'

/** The bins cover these powers of 2 times the source's range. A layer that started near 0 can grow that much. */
const POWER = { lowest: -6, highest: 24 }
const BINS_PER_OCTAVE = 4
/** Bin 0 counts the samples that do not reach this side at all. */
const BINS = (POWER.highest - POWER.lowest) * BINS_PER_OCTAVE + 2
/** The number of samples that a node measures, unless the floor needs more. It also bounds one node's influence. */
export const CALIBRATION_SAMPLES = 256
/** In a large fleet, a few nodes with extreme data must not coarsen everyone's form. */
const CLIPPED_SHARE = 0.001
/** Allows for the hidden extremes, and for one more round of training. */
const HEADROOM = 1.2
const MAX_SIDES = 20_000

export class ActivationCollector {
  readonly #counts = new Map<number, number>()
  #sides = 0

  add(reach: Float32Array): void {
    this.#sides = reach.length
    reach.forEach((value, side) => {
      const bin = Math.ceil(BINS_PER_OCTAVE * (Math.log2(value) - POWER.lowest)) + 1
      increment(this.#counts, side * BINS + (value > 0 ? Math.min(BINS - 1, Math.max(1, bin)) : 0))
    })
  }

  /** Moves the samples of sparse bins toward 0 until there are enough. Returns undefined with too few samples. */
  finish(minimum: number): Statistic | undefined {
    const entries: [number, number][] = []
    for (let side = 0; side < this.#sides; side++) {
      let held = 0
      for (let index = (side + 1) * BINS - 1; index >= side * BINS; index--) {
        held += this.#counts.get(index) ?? 0
        if (held < minimum) continue
        entries.push([index, held])
        held = 0
      }
      // The total is known, so dropping the few innermost samples would reveal their number.
      const last = entries.at(-1)
      if (last) last[1] += held
    }
    return entries.length > 0 ? toSparse(this.#sides * BINS, entries) : undefined
  }
}

export function isActivationHistogram({ length, indices, values }: Statistic): boolean {
  const isAscending = indices.every((index, at) => index < length && index > (indices[at - 1] ?? -1))
  const hasCounts =
    values.length === indices.length && values.every((count) => Number.isInteger(count) && count > 0)
  return length % (2 * BINS) === 0 && length <= MAX_SIDES * BINS && isAscending && hasCounts
}

export class ActivationPool {
  nodes = 0
  readonly #counts = new Map<number, number>()
  #sides = 0

  add(histogram: Statistic): void {
    this.nodes += 1
    this.#sides = Math.max(this.#sides, histogram.length / BINS)
    addCounts(this.#counts, {
      ...histogram,
      values: histogram.values.map((count) => Math.min(count, CALIBRATION_SAMPLES)),
    })
  }

  /** Returns how far each side's range must reach, or undefined without a histogram. */
  chooseRanges(): number[] | undefined {
    if (this.nodes === 0) return undefined
    return Array.from({ length: this.#sides }, (_, side) => {
      const counts = Array.from({ length: BINS }, (_count, bin) => this.#counts.get(side * BINS + bin) ?? 0)
      let clippable = CLIPPED_SHARE * sum(counts)
      const bin = counts.findLastIndex((count) => (clippable -= count) < 0)
      return bin < 1
        ? 0
        : Number((HEADROOM * 2 ** ((bin - 1) / BINS_PER_OCTAVE + POWER.lowest)).toPrecision(3))
    })
  }
}
