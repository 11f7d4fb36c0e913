// Counts the samples that a loss or an update really comes from.
import type { LabeledSource } from '#data-readers/sample-set.ts'
import { raiseFloor, toMinCount } from '#federation/statistics/held-floor.ts'
import { averageByPerson, Tally } from '#federation/statistics/people.ts'
import { sum, sumBy } from '#util/sum.ts'
import type { TrainingManifest } from '#training/index.ts'
import { getSampleWeight, getTrainingWeight } from '#training/runtime/sample-weights.ts'
import { newBatch } from '#training/runtime/samples.ts'
import type { EvaluateJob, ModelFiles } from '../jobs.ts'
import { getEvaluationMinimum } from '../privacy/min-count.ts'

/**
 * Whether the source has at least `minimum` samples. Samples whose label is ignored do not count. Samples that repeat
 * one carried-forward reading, or that belong to one person, count once.
 */
export async function hasSamples(
  minimum: number,
  source: LabeledSource,
  manifest: TrainingManifest,
): Promise<boolean> {
  const { count, labels } = source
  if (!manifest.label.ignores) return count >= raiseFloor(minimum, source)
  const labeled = new Tally(toMinCount(minimum, source))
  const { x, y } = newBatch(manifest, 1)
  for (let index = 0; index < count && !labeled.isEnough(0); index++) {
    // A source of masks does not hold its labels.
    if (!labels) await source.fill(Uint32Array.of(index), { x, y })
    const weight = labels
      ? getSampleWeight({ y: labels, count }, index, manifest)
      : getSampleWeight({ y, count: 1 }, 0, manifest)
    if (weight > 0) labeled.add(0, index)
  }
  return labeled.isEnough(0)
}

/** Whether an output has some labels, but too few. Its own weights, and the errors of all outputs, would reveal them. */
export function hasSparseOutput(
  minimum: number,
  source: LabeledSource,
  { label }: TrainingManifest,
): boolean {
  const { count, labels, weights } = source
  // The positions of a sequence of classes share their weights.
  if (!labels || !label.ignores || label.type === 'int32') return false
  const outputs = Array.from({ length: labels.length / count }, (_, key) => ({
    key,
    size: 0,
    sum: 0,
    squares: 0,
  }))
  const floor = toMinCount(minimum, source)
  const tally = floor.people && new Tally(floor)
  let labeled = 0
  for (let sample = 0; sample < count; sample++) {
    const own = outputs.filter((_, output) => !Number.isNaN(labels[sample * outputs.length + output]))
    const weight = weights?.[sample] ?? 1
    if (own.length > 0) labeled += 1
    for (const output of own) {
      tally?.add(output.key, sample)
      output.size += 1
      output.sum += weight
      output.squares += weight ** 2
    }
  }
  if (tally?.hasSmall) return true
  // Weights are evened out among all labeled samples, which does not hide a heavy one among only some of them.
  return outputs.some(
    ({ size, sum: total, squares }) =>
      size > 0 && (size < labeled ? Math.round(total ** 2 / squares) : size) < floor.count,
  )
}

/** Whether a class has some samples, but too few. The change of that class's weights is about the sum of their inputs. */
function hasSmallClass(minimum: number, source: LabeledSource, { label, loss }: TrainingManifest): boolean {
  const { count, labels } = source
  const isYesNo = loss.type === 'BinaryCrossEntropy'
  if (!labels || (!isYesNo && label.type !== 'int32')) return false
  const width = labels.length / count
  const sizes = new Tally(toMinCount(minimum, source))
  for (let first = 0; first < labels.length; first += width) {
    const row = Array.from(labels.subarray(first, first + width))
    // Each yes/no label has two classes of its own. A sequence counts once in each class that it contains.
    const classes = isYesNo ? row.map((value, output) => 2 * output + Math.round(value)) : row
    for (const index of new Set(classes)) if (index >= 0) sizes.add(index, first / width)
  }
  return sizes.hasSmall
}

const getKishSize = (weights: Float32Array | Float64Array): number =>
  sum(weights) ** 2 / sumBy(weights, (weight) => weight ** 2)

/** Weights of samples or classes can let a few rows decide an update. Kish's effective size shows that. */
export async function hasTrainingSamples(
  minimum: number,
  source: LabeledSource,
  manifest: TrainingManifest,
): Promise<boolean> {
  const { count, labels: y, weights: own, people } = source
  const weights = y
    ? new Float64Array(count).map((_, row) => getTrainingWeight({ y, count, weights: own }, row, manifest))
    : own
  const sizes = weights
    ? [weights, ...(people ? [averageByPerson(weights, people)] : [])].map(getKishSize)
    : [count]
  // It is NaN if all weights are 0.
  if (!(Math.round(Math.min(...sizes)) >= minimum)) return false
  if (hasSparseOutput(minimum, source, manifest) || hasSmallClass(minimum, source, manifest)) return false
  return await hasSamples(minimum, source, manifest)
}

/** Whether a node withholds its evaluation. */
export async function isTooSmall(
  job: EvaluateJob<ModelFiles>,
  heldOut: LabeledSource,
  manifest: TrainingManifest,
): Promise<boolean> {
  const minimum = getEvaluationMinimum(job)
  if (!(await hasSamples(minimum, heldOut, manifest))) return true
  return minimum > 0 && hasSparseOutput(minimum, heldOut, manifest)
}
