/*
 * Weights for samples with ignored labels. A sample's loss is the mean over its labels that count, so weighting it by
 * their share makes a batch's loss the mean over all labels that count, like PyTorch's `ignore_index`.
 */
import type { TrainingManifest } from '../manifest.ts'
import { isIgnored, type Samples, sequentialIndices } from './samples.ts'

type Manifest = Pick<TrainingManifest, 'label' | 'loss'>

/** Returns undefined if every sample has weight 1. A model's own loss is per sample, so its weights are 0 or 1. */
export function computeSampleWeights(
  { y, count }: Samples,
  { label, loss }: Manifest,
): Float32Array | undefined {
  if (!label.ignores) return undefined
  const size = y.length / count
  return Float32Array.from({ length: count }, (_, sample) => {
    let counted = 0
    for (let index = sample * size; index < (sample + 1) * size; index++)
      if (!isIgnored(y[index] ?? 0, label)) counted += 1
    return loss.type === 'Model' ? Math.sign(counted) : counted / size
  })
}

/** Lists the samples in which a label counts. Training uses only these, so no batch has a total weight of 0. */
export function listCountingSamples(samples: Samples, manifest: Manifest): Uint32Array {
  const weights = computeSampleWeights(samples, manifest)
  const all = sequentialIndices(samples.count)
  const counting = weights ? all.filter((sample) => weights[sample] !== 0) : all
  if (counting.length > 0) return counting
  throw new RangeError(`all labels of the ${samples.count} samples are ignored; check outputs[0].ignore`)
}

/** Replaces the first elements of `weight` with the weights of the batch's samples. */
export function applySampleWeights(
  weight: Float32Array,
  batch: Uint32Array,
  weights: Float32Array | undefined,
): void {
  if (weights) weight.set(Array.from(batch, (sample) => weights[sample] ?? 0))
}
