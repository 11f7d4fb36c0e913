// Evaluates a forest on a node's rows. Apart from class weights, the graph of its published file gives the same results.
import type { TrainingManifest } from '#training/manifest.ts'
import type { EvaluateRequest, EvaluateResult, EvaluationSums } from '#training/runtime/requests.ts'
import { getSampleWeight, listCountingSamples } from '#training/runtime/sample-weights.ts'
import type { BinnedRows, RowBlock } from './binned-rows.ts'
import type { Forest } from './forest.ts'

type Totals = Required<EvaluationSums>

/** `request.samples` are the same rows as `rows`, but may have other weights. */
export async function evaluateForest(
  { rows, forest, manifest }: { rows: BinnedRows; forest: Forest; manifest: TrainingManifest },
  { samples: { count, weights }, onBatch, signal }: Omit<EvaluateRequest, 'parameters'>,
): Promise<EvaluateResult> {
  const y = rows.source.labels ?? new Float32Array()
  // Throws if no label counts, as every metric would be 0 / 0.
  listCountingSamples(rows.source, manifest)
  const perRow = y.length / count
  const totals: Totals = { loss: 0, weight: 0, correct: 0, absoluteError: 0, squaredError: 0 }
  const use = (block: RowBlock): void => {
    const { first, end } = block
    const predictions = predictBlock(block, forest, manifest)
    const labels = y.subarray(first * perRow, end * perRow)
    const size = predictions.length / labels.length
    // One buffer serves all rows, because a subarray per row would cost more than computing the row's loss.
    const own = new Array<number>(size).fill(0)
    labels.forEach((label, index) => {
      if (Number.isNaN(label) || (label < 0 && y instanceof Int32Array)) return
      const weight = (weights?.[first + Math.floor(index / perRow)] ?? 1) / perRow
      for (let at = 0; at < size; at++) own[at] = predictions[index * size + at] as number
      if (rows.shape.loss === 'Squared') addNumber(totals, (own[0] ?? 0) - label, weight, forest)
      else addClass(totals, own, label, [weight, forest.classWeights[label] ?? 1])
    })
    for (let row = first; row < end; row++)
      totals.weight += getSampleWeight({ y, count, weights }, row, manifest)
    onBatch?.({ first, rows: end - first, predictions, labels, weights: weights?.subarray(first, end) })
  }
  await rows.visit(forest, use, signal)
  const { loss, weight, correct, absoluteError, squaredError } = totals
  const isSquared = rows.shape.loss === 'Squared'
  return {
    samples: count,
    sums: { loss, weight, ...(isSquared ? { absoluteError, squaredError } : { correct }) },
    metrics: {
      loss: loss / weight,
      ...(isSquared
        ? { meanAbsoluteError: absoluteError / weight, meanSquaredError: squaredError / weight }
        : { accuracy: correct / weight }),
    },
  }
}

/** Returns logits, or numbers in the label's units. Each step rounds to float32, as the published file does. */
function predictBlock(
  { scores }: RowBlock,
  { base, labelScale }: Forest,
  { label }: TrainingManifest,
): Float32Array {
  const [center = 0, width = 1] = labelScale
  const values = scores.map(
    (score, index) => Math.fround(Math.fround(score + (base[index % base.length] ?? 0)) * width) + center,
  )
  if (label.classes !== 2) return values
  // Two classes share one tree, and the first has the logit 0.
  return new Float32Array(2 * values.length).map((_, index) =>
    index % 2 === 0 ? 0 : (values[index >> 1] ?? 0),
  )
}

/** The loss is in the model's scaled units, like a network's. */
function addNumber(totals: Totals, error: number, weight: number, { labelScale }: Forest): void {
  totals.loss += weight * (error / (labelScale[1] ?? 1)) ** 2
  totals.absoluteError += weight * Math.abs(error)
  totals.squaredError += weight * error ** 2
}

/**
 * A single logit is that of class 1, and its label may be a probability. The loss has the class's weight: without it, the
 * loss would keep falling while the trees forget a rare class, and early stopping would publish those trees.
 */
function addClass(
  totals: Totals,
  logits: readonly number[],
  label: number,
  [weight, classWeight]: readonly [number, number],
): void {
  const isSingle = logits.length === 1
  const all = isSingle ? [0, logits[0] ?? 0] : logits
  let largest = -Infinity
  for (const logit of all) largest = Math.max(largest, logit)
  let total = 0
  for (const logit of all) total += Math.exp(logit - largest)
  const ofLabel = isSingle ? label * (all[1] ?? 0) : (all[label] ?? 0)
  totals.loss += weight * classWeight * (largest + Math.log(total) - ofLabel)
  if (all.indexOf(largest) === (isSingle ? Number(label > 0.5) : label)) totals.correct += weight
}
