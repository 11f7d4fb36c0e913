// Leaves out the samples with an error code, such as -9999. Clipping keeps such a sample from wrecking a network, but it
// would still dominate the metrics and a tree's leaf. Extreme values that may be real events are kept.
import type { ValueLimit } from '#federation/wire/generated/tributary.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'
import { sumBy } from '#util/sum.ts'

import type { Dataset } from './dataset.ts'
import { mismatchError } from './dataset-failure.ts'
import type { SplitIndices } from './sample-set.ts'
import { countByClass } from './stratified.ts'
import { createColumnFinder } from './survey.ts'
import { createInputReader } from './windows/inputs.ts'

type Limit = ValueLimit & { readonly absurdDeviation?: number }
type Range = Pick<ValueLimit, 'minimum' | 'maximum'>
/** Returns a sample's inputs, and then its labels. The next call overwrites them. */
type Reader = (sample: number) => Float32Array

/** A device has few error codes. A column with more distinct extreme values has measured them. */
const MAX_CODES = 3
/** In interquartile ranges: 400 deviations of a normal distribution, and beyond nearly every long tail. */
const OWN_REACH = 300
/** So many training samples give the quartiles well enough. Fewer than the minimum give none. */
const QUARTILE_SAMPLES = { minimum: 20, maximum: 256 }

export interface LimitOptions {
  /** Set by the hub for the columns in which its survey found absurd values. */
  readonly limits?: readonly Limit[] | undefined
  readonly hasClasses: boolean
  /** Under a Rows guarantee, no sample may decide whether another one is used. */
  readonly isIndependent: boolean
}

/** A missing value is within every limit. Throws if most samples exceed a limit, as the others then share their fault. */
export function applyLimits<Split extends SplitIndices>(
  table: Dataset,
  split: Split,
  { limits = [], hasClasses, isIndependent }: LimitOptions,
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
  // The survey sees no held-out samples, and one code among them would decide the best round and the comparison.
  const own = findExtremes(read, split.heldOut, measureRanges(read, split.training))
  const coded = new Set([...beyond.coded, ...own.coded])
  const skips = hasClasses && table.labels.length === table.rows ? spareClasses(table, coded) : coded
  if (skips.size === 0) return split
  const keep = (samples: Uint32Array): Uint32Array => samples.filter((sample) => !skips.has(sample))
  const { skipped = {}, notes = [] } = split.report ?? {}
  const report = { skipped: sumSkipped([skipped, { absurdValue: skips.size }]), notes }
  return { ...split, training: keep(split.training), heldOut: keep(split.heldOut), report }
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
function spreadLimits(table: Dataset, limits: readonly Limit[]): (Range | undefined)[] {
  const byPlace = new Map(limits.map((limit) => [limit.place, narrowLimit(limit, table.labels)]))
  const { length: width } = table.featureColumns
  const columnOf = createColumnFinder(table, width / (table.window?.rows ?? 1))
  const length = width + table.labels.length / table.rows
  return Array.from({ length }, (_, at) => byPlace.get(at < width ? columnOf(at) : undefined))
}

/**
 * The forest does not say whose labels the survey found absurd, and a sound node may have a long tail. So a node skips
 * the labels beyond `absurdDeviation` only if its labels as a whole deviate by a third of that, which is ten deviations.
 * A node that has set the scale can do so only with less than 1 % of all rows.
 */
function narrowLimit({ absurdDeviation: reach, ...limit }: Limit, labels: Dataset['labels']): Range {
  if (reach === undefined) return limit
  const mean = (limit.minimum + limit.maximum) / 2
  const squares = sumBy(labels, (label) => (isWithin(label, limit) ? (label - mean) ** 2 || 0 : 0))
  return squares > (reach / 3) ** 2 * labels.length ? { minimum: mean - reach, maximum: mean + reach } : limit
}

/** A value that is the same in half of the samples, such as a rare count, has no range. */
function measureRanges(read: Reader, training: Uint32Array): (Range | undefined)[] {
  if (training.length < QUARTILE_SAMPLES.minimum) return []
  const length = Math.min(training.length, QUARTILE_SAMPLES.maximum)
  const pick = (at: number): number => training[Math.floor((at * training.length) / length)] as number
  const rows = Array.from({ length }, (_, at) => read(pick(at)).slice())
  return Array.from(rows[0] ?? [], (_, place) => {
    const values = Float32Array.from(rows, (row) => row[place] as number)
      .filter(Number.isFinite)
      .sort()
    const [low = 0, middle = 0, high = 0] = [1, 2, 3].map((quarter) => values[(quarter * values.length) >> 2])
    const reach = OWN_REACH * (high - low)
    return low < middle && middle < high ? { minimum: low - reach, maximum: high + reach } : undefined
  })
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

const isWithin = (value: number, range: Range | undefined): boolean =>
  !range || !(value < range.minimum || value > range.maximum)
