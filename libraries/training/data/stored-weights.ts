/* Stores in a model's description by how much it overstates the odds of each class. */
import { type DataDescription, descriptionIn, withDescription } from './data-description.ts'

/** Weights are rounded to this many digits, because exact ones would reveal each class's number of samples. */
const DIGITS = 3
/** Two campaigns have weighted the classes alike if no weight differs by more than this factor. */
const MAX_CHANGE = 1.5

export interface WeightedTraining {
  /** The class weights that the training used. Absent or empty if all classes weighed the same. */
  readonly trained: Iterable<number> | undefined
  /** Their measured effect; 0 or no entry for an unmeasured class. Absent if the campaign stores no weights. */
  readonly measured: readonly number[] | undefined
  /** Whether the campaign has trained the base version further, instead of replacing it. */
  readonly continues: boolean
}

type StoredWeights = Pick<DataDescription, 'classWeights' | 'trainingWeights' | 'roughWeights'>

/**
 * Returns the weights to store. A class that was not measured gets its training weight times a ratio: the class's
 * measured weight in `base` divided by its training weight there, or 1 if unknown. Training `base` further moves that
 * ratio toward 1, so a campaign that `continues` uses its square root.
 */
export function describeClassWeights(
  base: DataDescription | undefined,
  { trained = [], measured, continues }: WeightedTraining,
): StoredWeights {
  const nominal = [...trained]
  if (!measured || nominal.length === 0)
    return { classWeights: undefined, trainingWeights: undefined, roughWeights: undefined }
  const effects = findEffects(base, nominal)
  const guess = (weight: number, index: number): number =>
    weight * (effects?.[index] ?? 1) ** (continues ? 0.5 : 1)
  const isMeasured = (index: number): boolean => (measured[index] ?? 0) > 0
  const round = (weight: number): number => Number(weight.toPrecision(DIGITS))
  const isKnown = (effects !== undefined && !continues) || nominal.every((_, index) => isMeasured(index))
  return {
    classWeights: nominal.map((weight, index) =>
      round(isMeasured(index) ? (measured[index] ?? 1) : guess(weight, index)),
    ),
    trainingWeights: nominal.map(round),
    roughWeights: isKnown ? undefined : true,
  }
}

/**
 * Returns measured / training weight for each class of `base`. Undefined if its training weights differ much from
 * `nominal`, or if its `classWeights` include a guess.
 */
function findEffects(base: StoredWeights = {}, nominal: readonly number[]): number[] | undefined {
  const { classWeights = [], trainingWeights = [], roughWeights } = base
  const isAlike = nominal.every(
    (weight, index) => Math.abs(Math.log(weight / (trainingWeights[index] ?? NaN))) <= Math.log(MAX_CHANGE),
  )
  return isAlike && !roughWeights
    ? classWeights.map((weight, index) => weight / (trainingWeights[index] ?? 1))
    : undefined
}

/** Replaces or removes the class weights that a new version has inherited. Returns `model` if neither is needed. */
export function withClassWeights(model: Uint8Array, training: WeightedTraining): Uint8Array {
  const base = descriptionIn(model)
  const weights = describeClassWeights(base, training)
  return (weights.classWeights ?? base?.classWeights)
    ? withDescription(model, { ...base, ...weights })
    : model
}
