// Leaves out the samples with a value beyond the limits that the hub has set, after its survey found absurd values.
// Clipping keeps such a sample from wrecking a network, but it would still dominate the metrics and a tree's leaf.
import type { ValueLimit } from '#federation/wire/generated/tributary.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'

import type { Dataset } from './dataset.ts'
import { mismatchError } from './dataset-failure.ts'
import type { SplitIndices } from './sample-set.ts'
import { createColumnFinder } from './survey.ts'
import { createInputReader } from './windows/inputs.ts'

/** A missing value is within every limit. Throws if most samples exceed a limit, as the others then share their fault. */
export function applyLimits<Split extends SplitIndices>(
  table: Dataset,
  split: Split,
  limits: readonly ValueLimit[] = [],
): Split {
  if (limits.length === 0) return split
  const byPlace = new Map(limits.map((limit) => [limit.place, limit]))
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

const isWithin = (value: number, limit: ValueLimit | undefined): boolean =>
  !limit || !(value < limit.minimum || value > limit.maximum)
