/*
 * What a model's prediction holds. An EdgeModel may declare it in outputs[0].holds. Without a declaration, the compiler
 * infers it from the graph and the loss, and programs that see only the numbers infer it from their range.
 */
import { sum } from '#util/sum.ts'

export const OUTPUT_KINDS = ['Logits', 'Probabilities', 'Values'] as const
export type OutputKind = (typeof OUTPUT_KINDS)[number]

/** Float32 rounding keeps the sum of a softmax this close to 1. */
const SUM_TOLERANCE = 1e-3

/**
 * Whether the scores of a classifier are probabilities rather than logits.
 * @param classes the number of consecutive scores that compete, or 1 for yes/no labels
 */
export function areProbabilities(
  scores: readonly number[] | Float64Array,
  classes: number,
  declared: OutputKind | undefined,
): boolean {
  if (declared) return declared === 'Probabilities'
  if (!scores.every((score) => score >= 0 && score <= 1)) return false
  return classes === 1 || Math.abs(sum(scores.slice(0, classes)) - 1) < SUM_TOLERANCE
}

/** Undoes what class weights have done to the odds of each class. */
export function toRealProbabilities(
  weighted: readonly number[],
  classWeights: readonly number[] | undefined,
): readonly number[] {
  if (classWeights?.length !== weighted.length) return weighted
  const odds = weighted.map((probability, index) => probability / (classWeights[index] ?? 1))
  const total = sum(odds)
  return odds.map((each) => each / total)
}
