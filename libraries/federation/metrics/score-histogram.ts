// Histograms of scores whose bins follow the data, so that their error is bounded in rank for any range of scores.
import type { ClassScores, ScoreHistogram } from './metric.ts'
import { increment } from './statistics/statistic.ts'

const EMPTY_HISTOGRAM: ScoreHistogram = new Float64Array(0)

/** The resolution of a node's histograms; see `coarsen`. */
export const RESOLUTION = 512
const CHUNK_BINS = 2 ** 18

/** Sums histograms in bounded memory. Each chunk is coarsened once, so the error does not grow with their number. */
export class HistogramSum {
  readonly #chunks: ScoreHistogram[] = []
  #pending: ScoreHistogram[] = []
  #pendingBins = 0

  add(histogram: ScoreHistogram): void {
    this.#pending.push(histogram)
    this.#pendingBins += histogram.length / 2
    if (this.#pendingBins < CHUNK_BINS) return
    this.#chunks.push(coarsen(mergeHistograms(this.#pending), 4 * RESOLUTION))
    this.#pending = []
    this.#pendingBins = 0
  }

  finish(): ScoreHistogram {
    return mergeHistograms([...this.#chunks, ...this.#pending])
  }
}

export function countScores(histogram: ScoreHistogram): number {
  let total = 0
  for (let at = 1; at < histogram.length; at += 2) total += histogram[at] as number
  return total
}

/** Visits each distinct score of either histogram, highest first, with the two counts. */
export function forEachThreshold(
  { positives, negatives }: ClassScores,
  visit: (positives: number, negatives: number, score: number) => void,
): void {
  let left = 0
  let right = 0
  while (left < positives.length || right < negatives.length) {
    const a = positives[left] ?? -Infinity
    const b = negatives[right] ?? -Infinity
    visit(
      a >= b ? (positives[left + 1] as number) : 0,
      b >= a ? (negatives[right + 1] as number) : 0,
      Math.max(a, b),
    )
    if (a >= b) left += 2
    if (b >= a) right += 2
  }
}

/** The exact sum, in O(n log k) for k histograms with n bins in all. */
function mergeHistograms(histograms: readonly ScoreHistogram[]): ScoreHistogram {
  if (histograms.length <= 1) return histograms[0] ?? EMPTY_HISTOGRAM
  const half = histograms.length >> 1
  const positives = mergeHistograms(histograms.slice(0, half))
  const negatives = mergeHistograms(histograms.slice(half))
  const merged = new Float64Array(positives.length + negatives.length)
  let length = 0
  forEachThreshold({ positives, negatives }, (first, second, score) => {
    merged[length++] = score
    merged[length++] = first + second
  })
  return merged.subarray(0, length)
}

/** One bin per distinct score. Scores must be finite. Without `weights`, each counts once. */
export function toHistogram(scores: readonly number[], weights: readonly number[] = []): ScoreHistogram {
  const sums = new Map<number, number>()
  for (const [at, weight] of weights.entries()) increment(sums, scores[at] as number, weight)
  const histogram = new Float64Array(2 * scores.length)
  let length = 0
  for (const score of Float64Array.from(scores).sort().reverse()) {
    if (length === 0 || histogram[length - 2] !== score) length += 2
    // Adding 0 turns -0 into 0, which JSON would do later.
    histogram[length - 2] = score + 0
    histogram[length - 1] = sums.get(score) ?? (histogram[length - 1] as number) + 1
  }
  return histogram.subarray(0, length)
}

/**
 * Joins neighboring bins at their median. A joined bin holds at most 1/resolution of the scores above it, which bounds
 * the error of precision, and at most 1/(4 · resolution) of all scores, which bounds the error of the ROC curve.
 */
export function coarsen(histogram: ScoreHistogram, resolution: number): ScoreHistogram {
  const quarter = countScores(histogram) / 4
  const bins: number[] = []
  let above = 0
  for (let start = 0; start < histogram.length;) {
    const limit = Math.min(above, quarter) / resolution
    let count = histogram[start + 1] as number
    let end = start + 2
    for (; count + (histogram[end + 1] ?? Infinity) <= limit; end += 2) count += histogram[end + 1] as number
    bins.push(findMedian(histogram.subarray(start, end), count), count)
    above += count
    start = end
  }
  return Float64Array.from(bins)
}

function findMedian(histogram: ScoreHistogram, count: number): number {
  let at = 0
  for (let seen = histogram[1] as number; seen < count / 2; seen += histogram[at + 1] as number) at += 2
  return histogram[at] as number
}
