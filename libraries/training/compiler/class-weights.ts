// Per-class weights for the training loss, so that the model also learns rare classes.
import { sum } from '#util/sum.ts'
import { getLossActivation, type TrainingConfiguration } from '../configuration.ts'
import { ModelError } from '../errors.ts'
import { elementCount, type Label, type TrainingManifest } from '../manifest.ts'

/** Computes scikit-learn's "balanced" weights. The total weight stays the same but is split equally by class. */
export function balancedWeights(counts: readonly number[]): number[] {
  const samples = sum(counts)
  return counts.map((count) => (count === 0 ? 1 : samples / (counts.length * count)))
}

/** SquareRoot is halfway between equal and balanced weights. Both schemes keep the total weight. */
export function computeClassWeights(scheme: 'Balanced' | 'SquareRoot', counts: readonly number[]): number[] {
  const balanced = balancedWeights(counts)
  if (scheme === 'Balanced') return balanced
  const samples = sum(counts)
  const total = counts.reduce((sum, count, index) => sum + count * Math.sqrt(balanced[index] ?? 1), 0)
  return balanced.map((weight, index) => (counts[index] === 0 ? 1 : (Math.sqrt(weight) * samples) / total))
}

/** Validates the class weights and returns the graph descriptor's field, or {} if none are configured. */
export function resolveClassWeights(
  { classWeights, loss }: TrainingConfiguration,
  { shape, classes = 2 }: Omit<Label, 'name'>,
): Pick<TrainingManifest, 'classWeights'> {
  if (!classWeights) return {}
  if (typeof classWeights === 'string')
    throw new ModelError(`classWeights ${classWeights} needs the number of samples in each class`)
  if (loss.type === 'Model')
    throw new ModelError('classWeights do not apply to loss Model: weight the classes in the model')
  if (!getLossActivation(loss) || elementCount(shape.slice(1)) !== 1)
    throw new ModelError(
      `classWeights need one class per sample, but the labels of loss ${loss.type} have another form here`,
    )
  if (classWeights.length !== classes)
    throw new ModelError(`there are ${classWeights.length} classWeights; the model has ${classes} classes`)
  return { classWeights }
}
