/*
 * Handles an own loss that compares the rows of a batch, such as a Cox or contrastive loss. Padding is masked only if a
 * padded batch then gives the losses of the same rows without padding.
 */
import type { TrainingConfiguration } from '../../configuration.ts'
import { ModelError } from '../../errors.ts'
import { elementCount } from '../../manifest.ts'
import { Random } from '../../random.ts'
import { discover, type Discovered } from '../frontend/discover.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { UNLIMITED } from '../memory/plan.ts'
import { drawLabelSets, drawSamples, type Probe, withProbe } from '../probe.ts'
import { areClose } from '../row-probe.ts'
import type { BatchAxes } from '../step/padding.ts'

const SAMPLES = 7
const PADDED = 10

/** Returns undefined if masking does not remove the effect of padding, as in a loss that sorts the batch. */
export async function findMaskedAxes(
  whole: PreparedModel,
  prepared: PreparedModel,
): Promise<BatchAxes | undefined> {
  try {
    const short = await discover(whole, SAMPLES)
    const long = await discover(whole, PADDED)
    const maskedAxes = findBatchAxes(short, long)
    const isExact = await withProbe(prepared, short, (plain) =>
      withProbe({ ...prepared, maskedAxes }, long, (padded) => agree(plain, padded).catch(() => false)),
    )
    return isExact ? maskedAxes : undefined
  } catch (error) {
    // The model runs only with certain batch sizes.
    if (error instanceof ModelError) return undefined
    throw error
  }
}

function findBatchAxes(short: Discovered, long: Discovered): BatchAxes {
  const entries = [...short.shapes].map(([name, shape]) => {
    const grows = (axis: number): boolean =>
      shape[axis] === SAMPLES && long.shapes.get(name)?.[axis] === PADDED
    return [name, [...shape.keys()].filter(grows)] as const
  })
  return new Map(entries.filter(([, axes]) => axes.length > 0))
}

async function agree(plain: Probe, padded: Probe): Promise<boolean> {
  const random = new Random(1)
  const weights = new Float32Array(PADDED).fill(1, 0, SAMPLES)
  for (const labels of [...drawLabelSets(plain, random), ...listOrderedLabels(plain)]) {
    const samples = drawSamples(plain.input, random)
    const expected = await plain.run({ samples, labels })
    const found = await padded.run({ samples: pad(samples), labels: pad(labels), weights })
    // A weight of 0 does not cancel an infinite loss.
    if (expected.every(Number.isFinite) && !found.every(Number.isFinite)) return false
    if (!areClose(expected, found, [0, 1])) return false
  }
  return true
}

/** A sort can leave the padding at the end, where it has no effect. It cannot do so for both of these orders. */
function listOrderedLabels({ labelShape }: Probe): Float32Array[] {
  const width = elementCount(labelShape.slice(1))
  const rising = new Float32Array(SAMPLES * width).map((_, at) => Math.floor(at / width) / (SAMPLES - 1))
  return [rising, rising.toReversed()]
}

/** Repeats the first row, as nodes do. */
function pad(values: Float32Array): Float32Array {
  const size = values.length / SAMPLES
  return new Float32Array(PADDED * size).map((_, at) => values[at < values.length ? at : at % size] ?? 0)
}

export function warnAboutBatchLoss(
  {
    prepared,
    settings,
    mixesRows,
  }: { prepared: PreparedModel; settings: TrainingConfiguration; mixesRows: boolean },
  { microBatches } = UNLIMITED,
): string[] {
  if (!mixesRows || settings.loss.type !== 'Model') return []
  const problem = 'the loss of one row depends on the other rows of its batch'
  if (settings.privacy)
    return [
      `${problem}, but guarantee Rows computes it for each row alone; use guarantee Nodes or another loss`,
    ]
  if (microBatches > 1)
    return [
      `${problem}, but the batch is cut into ${microBatches} parts, which distorts the loss; raise the memory limit`,
    ]
  return [
    `${problem}, as a Cox or contrastive loss does. It compares only ${settings.batchSize} of a ` +
      `node's rows at a time; to compare more, raise batchSize`,
    ...(prepared.maskedAxes
      ? []
      : [
          'the rows that pad a short batch enter the loss and distort it; export the model for any batch size, and ' +
            'combine rows only by sums, means, extremes, matrix products or Softmax, without sorting them',
        ]),
  ]
}
