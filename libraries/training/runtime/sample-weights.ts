/*
 * A sample's weight in the loss: the product of its weight in the data set, the share of its labels that count, and in
 * training the weight of its class. A sample's loss is the mean over its labels that count, so their share makes a
 * batch's loss the mean over all labels that count, like PyTorch's `ignore_index`.
 */
import type { TrainingManifest } from '../manifest.ts'
import type { SampleSource } from './sample-source.ts'
import { isIgnored, type Samples, sequentialIndices } from './samples.ts'

type Manifest = Pick<TrainingManifest, 'label' | 'loss' | 'classWeights'>
type Labeled = Pick<Samples, 'y' | 'count' | 'weights'>

export function getSampleWeight(samples: Labeled, row: number, manifest: Manifest): number {
  return getCountingShare(samples, row, manifest) * (samples.weights?.[row] ?? 1)
}

/** Class weights need one label per sample. Evaluation does not apply them. */
export function getTrainingWeight(samples: Labeled, row: number, manifest: Manifest): number {
  return getSampleWeight(samples, row, manifest) * (manifest.classWeights?.[samples.y[row] ?? 0] ?? 1)
}

/** A model's own loss is per sample, so its share is 0 or 1. */
function getCountingShare({ y, count }: Labeled, row: number, { label, loss }: Manifest): number {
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

/** Replaces the first elements of `weight`, which are 1, with the training weights of the given rows. */
export function applyTrainingWeights(
  weight: Float32Array,
  samples: Labeled,
  rows: Uint32Array,
  manifest: Manifest,
): void {
  if (manifest.label.ignores || manifest.classWeights || samples.weights)
    weight.set(Array.from(rows, (row) => getTrainingWeight(samples, row, manifest)))
}

/** Returns the weights of the given samples of a source, in their order. */
export function pickWeights({ weights }: SampleSource, indices: Uint32Array): Float32Array | undefined {
  return weights && Float32Array.from(indices, (index) => weights[index] ?? 1)
}
