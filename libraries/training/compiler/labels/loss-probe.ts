/*
 * Measures what an own loss expects of its prediction and labels, by running the loss on chosen values of both. This
 * does not depend on how an exporter spells the loss. If the probe is inconclusive, the prediction holds values.
 */
import { quote } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import type { Discovered } from '../frontend/discover.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { type Probe, withProbe } from '../probe.ts'
import { findScoredPrediction } from './scoring.ts'
import type { OwnLoss } from './supervision.ts'

const TOLERANCE = 1e-6
const WHITE = 255
const MAX_LOSS_GROWTH = 10
const RESHAPING: ReadonlySet<string> = new Set(['Identity', 'Reshape', 'Flatten', 'Squeeze', 'Unsqueeze'])

interface Pair {
  label: number
  prediction: number
}

/** Returns the first row's loss. The first half of that row's positions has `pair`, and all others have `rest`. */
type LossAt = (pair: Pair, rest: Pair) => Promise<number>

export async function measurePrediction(
  prepared: PreparedModel,
  discovered: Discovered,
  mixesRows: boolean,
): Promise<{ prepared: PreparedModel; warnings: string[] }> {
  const { supervision = {} } = prepared
  const { ownLoss, scale, ignored, holds } = supervision
  const scored = findScoredPrediction(prepared, discovered)
  if (!ownLoss || !scored || scored.scoring.label.classes !== undefined) return { prepared, warnings: [] }
  const [label = '', ...otherLabels] = ownLoss.labels
  const type = discovered.types.get(label)
  const source = findSource(prepared, scored.ending?.logits ?? scored.output)
  const measure = async (probe: Probe) => {
    const lossAt = createLossAt(probe, elementCount(scored.scoring.label.shape.slice(1)))
    const expects = scale || holds === 'Values' ? 'Values' : await classify(lossAt, mixesRows)
    const isBinary = type === 'bool' || (expects === 'Logits' && (await breaksAtWhite(lossAt)))
    const marker = type === 'float32' || otherLabels.length > 0 ? NaN : -1
    const countsIgnored = ignored !== undefined && (await dependsOnPrediction(lossAt, marker))
    return { expects, needsBinaryLabels: isBinary && otherLabels.length === 0, countsIgnored }
  }
  const { countsIgnored, ...measured } = await withProbe(prepared, discovered, measure, source)
  const isMisread = measured.expects === 'Other' && scored.scoring.loss.type === 'MeanSquaredError'
  return {
    prepared: { ...prepared, supervision: { ...supervision, ownLoss: { ...ownLoss, ...measured } } },
    warnings: [
      ...(isMisread ? [describeOther(scored.output, ownLoss)] : []),
      ...(countsIgnored ? [describeUnmasked(label, ignored?.value ?? -1)] : []),
    ],
  }
}

function describeOther(output: string, { labels: [label = ''], prediction }: OwnLoss): string {
  const effect = prediction?.isNamed
    ? 'metrics that compare them may mislead; leave training.output out to report only the loss'
    : 'only the loss is reported; to compare them anyway, set training.output'
  return `the loss is not lowest where output ${quote(output)} equals label ${quote(label)}, so ${effect}`
}

function describeUnmasked(label: string, value: number): string {
  return (
    `ignored labels reach input ${quote(label)} as ${value}, and the model's loss counts them; ` +
    `multiply its terms by (${label} != ${value}) before you export it`
  )
}

/** The loss may read the prediction before it is reshaped for the output. */
function findSource({ nodes }: PreparedModel, value: string): string {
  let source = value
  for (const {
    op,
    inputs: [input = ''],
    outputs,
  } of nodes.toReversed())
    if (outputs[0] === source && RESHAPING.has(op) && nodes.some((other) => other.outputs.includes(input)))
      source = input
  return source
}

/** Further label inputs are 1. A loss that does not run gives NaN, for which no comparison holds. */
function createLossAt({ run, rows, labelShape }: Probe, positions: number): LossAt {
  const width = elementCount(labelShape.slice(1))
  const half = Math.ceil(positions / 2)
  return async (pair, rest) => {
    const labels = new Float32Array(rows * width).map((_, at) => (at % width < positions ? rest.label : 1))
    const replacement = new Float32Array(rows * positions)
      .fill(rest.prediction)
      .fill(pair.prediction, 0, half)
    const losses = await run({ labels: labels.fill(pair.label, 0, half), replacement }).catch(() => [NaN])
    const own = losses.slice(0, Math.ceil(losses.length / rows))
    return own.reduce((sum, loss) => sum + loss, 0) / own.length
  }
}

const isBelow = (one: number, other: number): boolean =>
  one < other - TOLERANCE * Math.max(1, Math.abs(other))
const differ = (one: number, other: number): boolean => isBelow(one, other) || isBelow(other, one)

/** The loss of values is lowest at the label. That of logits keeps falling above label 1 and below label 0. */
async function classify(lossAt: LossAt, mixesRows: boolean): Promise<NonNullable<OwnLoss['expects']>> {
  const at = (label: number, prediction: number, other = 1 - label): Promise<number> =>
    lossAt({ label, prediction }, { label: 1 - label, prediction: other })
  const yes = await at(1, 1)
  const aboveYes = await at(1, 2)
  const belowYes = await at(1, 0)
  const no = await at(0, 0)
  const aboveNo = await at(0, 1)
  const belowNo = await at(0, -1)
  // A Softmax over soft labels reads only the differences between predictions, and a cosine only their direction.
  const isAbsolute = differ(no, await at(0, 3, 4)) && differ(aboveNo, await at(0, 2, 2))
  if (isAbsolute && aboveYes <= yes && isBelow(yes, belowYes) && isBelow(belowNo, no)) return 'Logits'
  const fallsAwayFromLabel = isBelow(aboveYes, yes) || isBelow(belowYes, yes) || isBelow(aboveNo, no)
  // Falling below 0 is not enough, because the loss of a rate does that too.
  const isSmoothedLogits = isBelow(belowNo, no) && isBelow(await at(1, 1.1), yes)
  // A hinge loss rises only below the label. A loss that sorts the batch moves the measured row, and so looks flat.
  const isHingeOrSorted = isBelow(yes, belowYes) ? aboveYes === yes : mixesRows
  return [fallsAwayFromLabel, isSmoothedLogits, isHingeOrSorted].includes(true) ? 'Other' : 'Values'
}

/** A loss that divides, thresholds or masks its labels stays within its usual range, and must keep receiving 255. */
async function breaksAtWhite(lossAt: LossAt): Promise<boolean> {
  const at = (label: number): Promise<number> => lossAt({ label, prediction: 4 }, { label: 1, prediction: 4 })
  const wrong = await at(0)
  const right = await at(1)
  const white = await at(WHITE)
  // Some write the Dice loss as the negated coefficient, which lies between -1 and 0.
  return isBelow(white, right < 0 ? -1 : 0) || white > MAX_LOSS_GROWTH * Math.max(1, Math.abs(wrong))
}

async function dependsOnPrediction(lossAt: LossAt, label: number): Promise<boolean> {
  const at = (prediction: number): Promise<number> =>
    lossAt({ label, prediction }, { label: 1, prediction: 1 })
  return differ(await at(1), await at(2))
}
