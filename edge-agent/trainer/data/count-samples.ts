// Counts the samples that a loss or an update really comes from.
import type { LabeledSource } from '#datasets/sample-set.ts'
import { raiseFloor } from '#federation/statistics/held-floor.ts'
import { sum, sumBy } from '#lib/sum.ts'
import type { TrainingManifest } from '#training/index.ts'
import { getSampleWeight, getTrainingWeight } from '#training/runtime/sample-weights.ts'
import { newBatch } from '#training/runtime/samples.ts'

/** Samples without a label that counts are left out, and repeats of a held reading count once. */
export async function hasSamples(
  minimum: number,
  source: LabeledSource,
  manifest: TrainingManifest,
  getWeight = getSampleWeight,
): Promise<boolean> {
  const { count, labels } = source
  let missing = raiseFloor(minimum, source)
  if (!manifest.label.ignores && !manifest.classWeights) return count >= missing
  const { x, y } = newBatch(manifest, 1)
  for (let index = 0; index < count && missing > 0; index++) {
    // A source of masks does not hold its labels.
    if (!labels) await source.fill(Uint32Array.of(index), { x, y })
    const weight = labels
      ? getWeight({ y: labels, count }, index, manifest)
      : getWeight({ y, count: 1 }, 0, manifest)
    if (weight > 0) missing -= 1
  }
  return missing <= 0
}

/** Training uses the exact sample weights, so a few heavy rows can decide it. Kish's effective size shows that. */
export async function hasTrainingSamples(
  minimum: number,
  source: LabeledSource,
  manifest: TrainingManifest,
): Promise<boolean> {
  const { weights } = source
  const effective = weights ? sum(weights) ** 2 / sumBy(weights, (weight) => weight ** 2) : Infinity
  return Math.round(effective) >= minimum && (await hasSamples(minimum, source, manifest, getTrainingWeight))
}
