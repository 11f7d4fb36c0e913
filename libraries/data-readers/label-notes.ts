// Warns about labels that train or evaluate badly. Notes leave the node, so they state no label value and no class, and
// need a minimum number of samples.
import { UNEVEN_SPLIT } from '#federation/wire/reports/released-messages.ts'
import type { TrainingManifest } from '#training/index.ts'
import { BINARY_LABEL } from '#training/manifest.ts'
import { type Labels, selectRows } from '#training/runtime/sample-source.ts'

import type { SampleTable } from './read.ts'
import type { SplitIndices } from './sample-set.ts'
import { countByClass, isOneClassEach } from './stratified.ts'

const MIN_SAMPLES = 20
const MIN_HELD_OUT = 10
/** Default learning rates and initializations suit labels whose root mean square is within this factor of 1. */
const SCALE_FACTOR = 100
/** The total variation distance between the held-out and training classes that triggers a note, beyond sampling noise. */
const MAX_DISTANCE = 0.25

export function hasClassLabels({ loss, label }: TrainingManifest): boolean {
  return label.type === 'int32' || loss.type === 'BinaryCrossEntropy'
}

export function noteLabelScale(
  { labels, rows, scaledLabels }: Pick<SampleTable, 'labels' | 'rows' | 'scaledLabels'>,
  manifest: TrainingManifest,
): string[] {
  if (manifest.label.name === BINARY_LABEL && rows >= MIN_SAMPLES) return noteBinaryLabels(labels)
  if (scaledLabels || rows < MIN_SAMPLES || hasClassLabels(manifest) || manifest.loss.type === 'Model')
    return []
  const size = computeRootMeanSquare(labels)
  const isLarge = size > SCALE_FACTOR
  if (!isLarge && !(size > 0 && size < 1 / SCALE_FACTOR)) return []
  return [
    `the labels are far ${isLarge ? 'above' : 'below'} unit scale, so the model may learn badly; ` +
      "unless it scales its own output, set scale: { type: Standard } in the EdgeModel's outputs",
  ]
}

/** A batch's loss is a weighted mean, except with DP-SGD. */
export function noteUnusedWeights(
  { weights }: { readonly weights?: Float32Array | undefined },
  { batchSize, privacy }: TrainingManifest,
): string[] {
  if (!weights || batchSize !== 1 || privacy) return []
  return ['batchSize is 1, so weightColumn affects only the metrics: weights compare the samples of a batch']
}

function computeRootMeanSquare(labels: SampleTable['labels']): number {
  let squares = 0
  let count = 0
  for (const label of labels) {
    if (Number.isNaN(label)) continue
    squares += label * label
    count += 1
  }
  return Math.sqrt(squares / count)
}

/** An own loss is not harmed by a label slightly above 1. It may mask negative labels itself, but the metrics do not. */
function noteBinaryLabels(labels: SampleTable['labels']): string[] {
  const large =
    "some labels are 2 or more, but the model's own loss takes 0 or 1, so the model will be wrong; " +
    'store the labels as 0 and 1'
  const negative =
    "some labels are below 0, and the metrics count them as class 0 even if the model's own loss skips them; " +
    "if they mark missing labels, list them in ignore of the EdgeModel's outputs"
  return [
    ...(labels.some((label) => label >= 2) ? [large] : []),
    ...(labels.some((label) => label < 0) ? [negative] : []),
  ]
}

/** Detects a Tail split of a file that is sorted by class. */
export function noteUnevenSplit(
  { labels, count: all }: { readonly labels: Labels; readonly count: number },
  { training, heldOut }: SplitIndices,
): string[] {
  if (training.length < MIN_SAMPLES || heldOut.length < MIN_HELD_OUT || labels.length !== all) return []
  const heldLabels = selectRows(labels, all, heldOut)
  if (!isOneClassEach(heldLabels, heldOut.length)) return []
  const trained = countByClass(selectRows(labels, all, training))
  let distance = 0
  let noise = 0
  for (const [label, count] of countByClass(heldLabels)) {
    const share = (trained.get(label) ?? 0) / training.length
    distance += Math.max(0, count / heldOut.length - share)
    const pooled = (count + (trained.get(label) ?? 0)) / (training.length + heldOut.length)
    noise += Math.sqrt(pooled * (1 - pooled) * (1 / training.length + 1 / heldOut.length))
  }
  if (distance <= MAX_DISTANCE + noise) return []
  return [
    `${UNEVEN_SPLIT}, as in a file that is sorted by label, so the metrics mislead; ` +
      'set evaluation.split of the FederatedRound to Stratified',
  ]
}
