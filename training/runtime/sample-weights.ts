/*
 * Weights for samples with ignored labels. A sample's loss is the mean over its labels that count, so weighting it by
 * their share makes a batch's loss the mean over all labels that count, like PyTorch's `ignore_index`.
 */
import type { TrainingManifest } from '../manifest.ts'
import type { SampleSource } from './sample-source.ts'
import { isIgnored, type Samples, sequentialIndices } from './samples.ts'

type Manifest = Pick<TrainingManifest, 'label' | 'loss'>
type Labeled = Pick<Samples, 'y' | 'count'>

/** A model's own loss is per sample, so its weights are 0 or 1. */
export function getSampleWeight({ y, count }: Labeled, row: number, { label, loss }: Manifest): number {
  if (!label.ignores) return 1
  const size = y.length / count
  let counted = 0
  for (let index = row * size; index < (row + 1) * size; index++)
    if (!isIgnored(y[index] ?? 0, label)) counted += 1
  return loss.type === 'Model' ? Math.sign(counted) : counted / size
}

/**
 * Lists the samples in which a label counts. Training uses only these, so no batch has a total weight of 0. Lists all
 * samples of a source that does not hold its labels.
 */
export function listCountingSamples({ labels: y, count }: SampleSource, manifest: Manifest): Uint32Array {
  const all = sequentialIndices(count)
  if (!y || !manifest.label.ignores) return all
  const labeled = { y, count }
  const counting = all.filter((sample) => getSampleWeight(labeled, sample, manifest) !== 0)
  if (counting.length === 0) throw allIgnoredError(count)
  return counting
}

export function allIgnoredError(count: number): RangeError {
  return new RangeError(`all labels of the ${count} samples are ignored; check outputs[0].ignore`)
}

/** Replaces the first elements of `weight` with the weights of the given rows, if the model ignores labels. */
export function applySampleWeights(
  weight: Float32Array,
  samples: Labeled,
  rows: Uint32Array,
  manifest: Manifest,
): void {
  if (manifest.label.ignores) weight.set(Array.from(rows, (row) => getSampleWeight(samples, row, manifest)))
}
