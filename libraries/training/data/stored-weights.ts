/* Stores in a model's description by how much it overstates the odds of each class. */
import { type DataDescription, descriptionIn, withDescription } from './data-description.ts'

/** The exact weights would give away each class's count. */
const DIGITS = 3

/**
 * A class that was not measured keeps its weight in `base`, as in a refit, or else gets that of its training.
 * @param trained absent or empty if all classes weighed the same
 * @param measured 0 or missing for such a class; absent if the campaign stores no weights
 */
export function describeClassWeights(
  base: DataDescription | undefined,
  trained: Iterable<number> = [],
  measured?: readonly number[],
): Pick<DataDescription, 'classWeights' | 'roughWeights'> {
  const nominal = [...trained]
  if (!measured || nominal.length === 0) return { classWeights: undefined, roughWeights: undefined }
  const isMeasured = (index: number): boolean => (measured[index] ?? 0) > 0
  const isKept = base?.classWeights !== undefined && !base.roughWeights
  const choose = (weight: number, index: number): number =>
    (isMeasured(index) ? measured[index] : isKept ? base.classWeights?.[index] : undefined) ?? weight
  return {
    classWeights: nominal.map(choose).map((weight) => Number(weight.toPrecision(DIGITS))),
    roughWeights: isKept || nominal.every((_, index) => isMeasured(index)) ? undefined : true,
  }
}

/** Sets or removes the weights that a new version has inherited from its base. Without a change, it returns `model`. */
export function withClassWeights(
  model: Uint8Array,
  trained: Iterable<number> | undefined,
  measured: readonly number[] | undefined,
): Uint8Array {
  const base = descriptionIn(model)
  const weights = describeClassWeights(base, trained, measured)
  return (weights.classWeights ?? base?.classWeights)
    ? withDescription(model, { ...base, ...weights })
    : model
}
