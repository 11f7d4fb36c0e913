// Turns a classifier's scores into probabilities. The agent, `predict`, twins and the metrics all use this code.
import type { DataDescription } from '#training/data/data-description.ts'
import type { OutputKind } from '#training/data/output-kind.ts'
import { sum } from '#util/sum.ts'

export interface ScoreMeaning extends Pick<DataDescription, 'holds' | 'threshold'> {
  readonly classWeights?: readonly number[] | undefined
}

/** Float32 rounding keeps the sum of a softmax this close to 1. */
const SUM_TOLERANCE = 1e-3

/**
 * Whether the scores of a classifier are probabilities rather than logits.
 * @param classes the number of consecutive scores that compete, or 1 for yes/no labels
 */
export function areProbabilities(
  scores: readonly number[] | Float32Array | Float64Array,
  classes: number,
  declared: OutputKind | undefined,
): boolean {
  if (declared) return declared === 'Probabilities'
  if (!scores.every((score) => score >= 0 && score <= 1)) return false
  return classes === 1 || Math.abs(sum(scores.slice(0, classes)) - 1) < SUM_TOLERANCE
}

/**
 * Returns each class's probability for each row of `width` scores. A single score is that of the second of two classes.
 * Class weights have inflated the odds of rare classes, so the result undoes that.
 */
export function toProbabilities(
  scores: readonly number[] | Float32Array | Float64Array,
  width: number,
  { holds, threshold, classWeights }: ScoreMeaning,
): Float32Array {
  const isScaled =
    width === 1 ? holds !== 'Logits' && threshold !== 0 : areProbabilities(scores, width, holds)
  const odds = new Float64Array(Math.max(2, width))
  const weights = classWeights?.length === odds.length ? classWeights : undefined
  const result = new Float32Array((scores.length / width) * odds.length)
  for (let from = 0, to = 0; from < scores.length; from += width, to += odds.length) {
    odds[0] = isScaled ? 1 - (scores[from] as number) : 0
    for (let at = 0; at < width; at++) odds[odds.length - width + at] = scores[from + at] as number
    if (!isScaled) exponentiate(odds)
    if (!isScaled || weights) normalize(odds, weights)
    for (let at = 0; at < odds.length; at++) result[to + at] = odds[at] as number
  }
  return result
}

/** Applies the correction of `toProbabilities` to one row of logits. Unlike probabilities, logits do not saturate. */
export function correctLogits(logits: readonly number[], classWeights: readonly number[] = []): number[] {
  const [first = 1, second = 1] = classWeights
  const weights = logits.length === 1 ? [second / first] : classWeights
  return logits.map((logit, index) => logit - Math.log(weights[index] ?? 1))
}

function exponentiate(logits: Float64Array): void {
  let highest = -Infinity
  // eslint-disable-next-line typescript/prefer-for-of -- this runs for every row, and an iterator is slower
  for (let at = 0; at < logits.length; at++) highest = Math.max(highest, logits[at] as number)
  for (let at = 0; at < logits.length; at++) logits[at] = Math.exp((logits[at] as number) - highest)
}

function normalize(odds: Float64Array, weights: readonly number[] | undefined): void {
  let total = 0
  for (let at = 0; at < odds.length; at++) total += odds[at] = (odds[at] as number) / (weights?.[at] ?? 1)
  for (let at = 0; at < odds.length; at++) odds[at] = (odds[at] as number) / total
}
