/* Class weights make a model overstate some classes' odds. This file stores by how much, in the model's description. */
import { type DataDescription, descriptionIn, withDescription } from './data-description.ts'

/** Weights are rounded to this many digits, because exact ones would reveal each class's number of samples. */
const DIGITS = 3
/** Two campaigns have weighted the classes alike if no weight differs by more than this factor. */
const MAX_CHANGE = 1.5

export interface WeightedTraining {
  /** The class weights that the training used. Absent or empty if all classes weighed the same. */
  readonly trained: Iterable<number> | undefined
  /** How much the model overstates each class's odds (0 or no entry: unknown). Without the array, nothing is stored. */
  readonly measured: readonly number[] | undefined
  /** Whether the campaign has trained the base version further, instead of replacing it. */
  readonly continues: boolean
  readonly nestsWeights?: DataDescription['nestsWeights']
}

type StoredWeights = Pick<DataDescription, 'classWeights' | 'trainingWeights' | 'roughWeights'>

/**
 * Returns the weights to store. A class that could not be measured gets its training weight times that weight's effect
 * in the base version, such as 1/4 (see `findEffects`). More training strengthens the effect, so a campaign that
 * `continues` the base version uses the effect's square root, here 1/2.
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
 * Returns how much of each training weight took effect in `base`: 0.25 if a weight of 8 was measured as 2. Undefined if
 * `base` was trained with quite different weights than `nominal`, or has only estimates for some classes.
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

/** Stores this campaign's class weights in a new version, and removes any that it inherited from the base version. */
export function withClassWeights(model: Uint8Array, training: WeightedTraining): Uint8Array {
  const base = descriptionIn(model)
  const weights = describeClassWeights(base, training)
  return (weights.classWeights ?? base?.classWeights)
    ? withDescription(model, {
        ...base,
        ...weights,
        nestsWeights: weights.classWeights && training.nestsWeights,
      })
    : model
}
