// Leaves out the samples with a value beyond the limits that the hub has set, after its survey found absurd values.
// Clipping keeps such a sample from wrecking a network, but it would still dominate the metrics and a tree's leaf.
import type { ValueLimit } from '#federation/wire/generated/tributary.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'

import type { Dataset } from './dataset.ts'
import { mismatchError } from './dataset-failure.ts'
import type { SplitIndices } from './sample-set.ts'
import { createColumnFinder } from './survey.ts'
import { createInputReader } from './windows/inputs.ts'
import { sumBy } from '#util/sum.ts'

type Limit = ValueLimit & { readonly absurdDeviation?: number }

/** A missing value is within every limit. Throws if most samples exceed a limit, as the others then share their fault. */
export function applyLimits<Split extends SplitIndices>(
  table: Dataset,
  split: Split,
  limits: readonly Limit[] = [],
): Split {
  if (limits.length === 0) return split
  const byPlace = new Map(limits.map((limit) => [limit.place, narrowLimit(limit, table.labels)]))
  const width = table.featureColumns.length
  const columnOf = createColumnFinder(table, width / (table.window?.rows ?? 1))
  const ofInputs = Array.from({ length: width }, (_, value) => byPlace.get(columnOf(value)))
  const read = createInputReader(table)
  const labels = table.labels.length / table.rows
  const isSound = (sample: number): boolean =>
    read(sample).every((value, at) => isWithin(value, ofInputs[at])) &&
    table.labels
      .subarray(sample * labels, (sample + 1) * labels)
      .every((value) => isWithin(value, byPlace.get(undefined)))
  const training = split.training.filter(isSound)
  const heldOut = split.heldOut.filter(isSound)
  const kept = training.length + heldOut.length
  const absurdValue = split.training.length + split.heldOut.length - kept
  if (absurdValue > kept || (training.length === 0 && split.training.length > 0))
    throw mismatchError(
      table,
      'most of its samples have a value far outside those of the other nodes; correct the column or its unit, which status.outliers of the campaign with the survey names',
    )
  const { skipped = {}, notes = [] } = split.report ?? {}
  return { ...split, training, heldOut, report: { skipped: sumSkipped([skipped, { absurdValue }]), notes } }
}

/**
 * The forest does not say whose labels the survey found absurd, and a sound node may have a long tail. So a node skips
 * the labels beyond `absurdDeviation` only if its labels as a whole deviate by a third of that, which is ten deviations.
 * A node that has set the scale can do so only with less than 1 % of all rows.
 */
function narrowLimit({ absurdDeviation: reach, ...limit }: Limit, labels: Dataset['labels']): ValueLimit {
  if (reach === undefined) return limit
  const mean = (limit.minimum + limit.maximum) / 2
  const squares = sumBy(labels, (label) => (isWithin(label, limit) ? (label - mean) ** 2 || 0 : 0))
  return squares > (reach / 3) ** 2 * labels.length ? { minimum: mean - reach, maximum: mean + reach } : limit
}

const isWithin = (value: number, limit: ValueLimit | undefined): boolean =>
  !limit || !(value < limit.minimum || value > limit.maximum)
