// Leaves out the samples with an error code, such as -9999. Clipping keeps such a sample from wrecking a network, but it
// would still dominate the metrics and a tree's leaf. Extreme values that may be real events are kept.
import type { ValueLimit } from '#federation/wire/generated/tributary.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'

import type { Dataset } from './dataset.ts'
import { mismatchError } from './dataset-failure.ts'
import {
  findLabelCodes,
  isWithin,
  LABEL_CODE,
  MAX_CODES,
  measureRange,
  pickForQuartiles,
  type Range,
  REACH,
} from './error-codes.ts'
import type { SplitIndices } from './sample-set.ts'
import { countByClass } from './stratified.ts'
import { createColumnFinder } from './survey.ts'
import { createInputReader } from './windows/inputs.ts'

/** Returns a sample's inputs, and then its labels. The next call overwrites them. */
type Reader = (sample: number) => Float32Array

/** A more frequent code in an input stands for a missing value, which the model meets when it serves. */
const MAX_HELD_OUT = { share: 0.05, samples: 2 }

export interface LimitOptions {
  /** Set by the hub for the columns in which its survey found absurd values. */
  readonly limits?: readonly ValueLimit[] | undefined
  /** `Other` for a model's own loss, whose labels may be anything. */
  readonly labels: 'Classes' | 'Numbers' | 'Other'
  /** Under a Rows guarantee, no sample may decide whether another one is used. */
  readonly isIndependent: boolean
}

/** A missing value is within every limit. Throws if most samples exceed a limit, as the others then share their fault. */
export function applyLimits<Split extends SplitIndices>(
  table: Dataset,
  split: Split,
  { limits = [], labels, isIndependent }: LimitOptions,
): Split {
  if (isIndependent) return split
  const read = createReader(table)
  const all = limits.length === 0 ? [] : [...split.training, ...split.heldOut]
  const beyond = findExtremes(read, all, spreadLimits(table, limits))
  if (2 * beyond.count > all.length)
    throw mismatchError(
      table,
      'most of its samples have a value far outside those of the other nodes; correct the column or its unit, which status.outliers of the campaign with the survey names',
    )
  const ofLabels = labels === 'Numbers' ? findLabelCodes(table) : new Set<number>()
  const coded = new Set([...beyond.coded, ...findHeldOutCodes(read, split, table), ...ofLabels])
  const skips =
    labels === 'Classes' && table.labels.length === table.rows ? spareClasses(table, coded) : coded
  if (skips.size === 0) return split
  const keep = (samples: Uint32Array): Uint32Array => samples.filter((sample) => !skips.has(sample))
  const { skipped = {}, notes = [] } = split.report ?? {}
  const training = keep(split.training)
  const heldOut = keep(split.heldOut)
  const absurdValue = split.training.length + split.heldOut.length - training.length - heldOut.length
  const report = {
    skipped: sumSkipped([skipped, { absurdValue }]),
    notes: [...notes, ...(ofLabels.size > 0 ? [LABEL_CODE] : [])],
  }
  return { ...split, training, heldOut, report }
}

function createReader(table: Dataset): Reader {
  const { length: width } = table.featureColumns
  const labels = table.labels.length / table.rows
  const readInputs = createInputReader(table)
  const values = new Float32Array(width + labels)
  return (sample) => {
    values.set(readInputs(sample))
    values.set(table.labels.subarray(sample * labels, (sample + 1) * labels), width)
    return values
  }
}

/** Returns the limit of each value that a Reader returns. */
function spreadLimits(table: Dataset, limits: readonly ValueLimit[]): (Range | undefined)[] {
  const byPlace = new Map(limits.map((limit) => [limit.place, limit]))
  const { length: width } = table.featureColumns
  const columnOf = createColumnFinder(table, width / (table.window?.rows ?? 1))
  const length = width + table.labels.length / table.rows
  return Array.from({ length }, (_, at) => byPlace.get(at < width ? columnOf(at) : undefined))
}

/** The survey sees no held-out samples, and one code among their inputs would decide the best round and the comparison. */
function findHeldOutCodes(
  read: Reader,
  { training, heldOut }: SplitIndices,
  { featureColumns }: Dataset,
): number[] {
  const rows = pickForQuartiles(training.length).map((at) => read(training[at] as number).slice())
  const ranges = featureColumns.map((_, place) =>
    measureRange(
      Float32Array.from(rows, (row) => row[place] as number),
      REACH.single,
    ),
  )
  const { coded } = findExtremes(read, heldOut, ranges)
  return coded.length <= Math.max(MAX_HELD_OUT.samples, MAX_HELD_OUT.share * heldOut.length) ? coded : []
}

/** Counts the samples beyond a range, and lists those whose value is one of a few in its place. */
function findExtremes(read: Reader, samples: Iterable<number>, ranges: readonly (Range | undefined)[]) {
  const limited = ranges.flatMap((range, place) => (range ? place : []))
  const byPlace = new Map<number, { values: Set<number>; samples: number[] }>()
  let count = 0
  for (const sample of limited.length === 0 ? [] : samples) {
    const values = read(sample)
    const place = limited.find((at) => !isWithin(values[at] as number, ranges[at]))
    if (place === undefined) continue
    const found = byPlace.getOrInsertComputed(place, () => ({ values: new Set(), samples: [] }))
    found.values.add(values[place] as number)
    found.samples.push(sample)
    count += 1
  }
  const coded = [...byPlace.values()].flatMap((found) =>
    found.values.size <= MAX_CODES ? found.samples : [],
  )
  return { count, coded }
}

/** If most samples of a class have such a value, that value is what the model must learn. */
function spareClasses({ labels }: Dataset, coded: ReadonlySet<number>): ReadonlySet<number> {
  if (coded.size === 0) return coded
  const classOf = (sample: number): number => labels[sample] as number
  const all = countByClass(labels)
  const affected = countByClass([...coded].map(classOf))
  const isRare = (label: number): boolean => 2 * (affected.get(label) ?? 0) <= (all.get(label) ?? 0)
  return new Set([...coded].filter((sample) => isRare(classOf(sample))))
}
