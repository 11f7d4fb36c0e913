// Recognizes error codes, such as -9999, by a node's own values. It needs no survey, so it also works in a retraining,
// and if every node has the code. Pure.
import type { ValueLimit } from '#federation/wire/generated/tributary.ts'

import type { Dataset } from './dataset.ts'
import { countByClass } from './stratified.ts'
import { listIndices } from './windows/select.ts'

export type Range = Pick<ValueLimit, 'minimum' | 'maximum'>
type Labels = Dataset['labels']

/** A device has few error codes. A column with more distinct extreme values has measured them. */
export const MAX_CODES = 3
/**
 * In interquartile ranges. A single value must be 400 deviations of a normal distribution away, which is beyond nearly
 * every long tail. A tail does not repeat one value, so 27 deviations suffice for a value that does.
 */
export const REACH = { single: 300, repeated: 20 }
/** Rows of nines, and the limits of small integers. */
const USUAL_CODES = new Set(
  Float32Array.from([99, 99.9, 99.99, 999, 999.9, 999.99, 9999, 9999.9, 99_999, 999_999])
    .values()
    .flatMap((code) => [code, -code]),
).union(new Set([255, 32_767, -32_768, 65_535]))
/** Among few distinct values, such as the prices 9, 19 and 29, the next one may well be 99. */
const MIN_GAP_STEPS = 20
/** So many samples give the quartiles well enough. Fewer than the minimum give none. */
const QUARTILE_SAMPLES = { minimum: 20, maximum: 256 }

export const LABEL_CODE =
  "some labels are far from all others, like an error code, so their samples are skipped; add the code to the data set's list missing"

/** Picks evenly spaced positions of a list. */
export function pickForQuartiles(count: number): number[] {
  const length = Math.min(count, QUARTILE_SAMPLES.maximum)
  return Array.from({ length }, (_, at) => Math.floor((at * count) / length))
}

/** A value that is the same in a quarter of the samples or more, such as a rare count, may have no range. */
export function measureRange(picked: Float32Array, reach: number): Range | undefined {
  const values = picked.filter(Number.isFinite)
  if (values.length < QUARTILE_SAMPLES.minimum) return undefined
  const [low, middle, high] = measureQuartiles(values)
  const width = reach * (high - low)
  return low < middle && middle < high ? { minimum: low - width, maximum: high + width } : undefined
}

function measureQuartiles(values: Float32Array): [number, number, number] {
  const sorted = values.toSorted()
  const get = (quarter: number): number => sorted[(quarter * sorted.length) >> 2] ?? 0
  return [get(1), get(2), get(3)]
}

/** A missing value is within every range. */
export const isWithin = (value: number, range: Range | undefined): boolean =>
  !range || !(value < range.minimum || value > range.maximum)

/** Returns the samples with a code among their labels, which must be quantities. Each output has its own range. */
export function findLabelCodes({ labels, rows }: Pick<Dataset, 'labels' | 'rows'>): Set<number> {
  const outputs = labels.length / rows
  const coded = new Set<number>()
  const values = labels.slice(0, rows)
  for (let output = 0; output < outputs; output++) {
    for (let sample = 0; sample < rows; sample++) values[sample] = labels[sample * outputs + output] as number
    const far = listFarValues(values)
    const codes = new Set([...far, ...listUsualCodes(values, far)])
    if (codes.size > 0)
      for (const sample of listIndices(rows, (at) => codes.has(values[at] as number))) coded.add(sample)
  }
  return coded
}

/** Zero is never a code, because it is also what a machine measures while it is off. */
function listFarValues(values: Labels): number[] {
  const picked = pickValues(values)
  const near = measureRange(picked, REACH.repeated)
  const counts = countByClass(near ? values.filter((value) => value !== 0 && !isWithin(value, near)) : [])
  if (counts.size > MAX_CODES) return []
  const far = measureRange(picked, REACH.single)
  return [...counts].flatMap(([value, count]) => (count > 1 || !isWithin(value, far) ? value : []))
}

/** A value that is often used as a code needs less distance: a gap as wide as the range of all other values. */
function listUsualCodes(values: Labels, far: readonly number[]): number[] {
  const isOther = (value: number): boolean =>
    Number.isFinite(value) && !USUAL_CODES.has(value) && !far.includes(value)
  const present = new Set<number>()
  let minimum = Infinity
  let maximum = -Infinity
  let others = 0
  for (const value of values)
    if (isOther(value)) {
      minimum = Math.min(minimum, value)
      maximum = Math.max(maximum, value)
      others += 1
    } else if (USUAL_CODES.has(value)) present.add(value)
  const picked = pickValues(values).filter(isOther)
  const [low, , high] = measureQuartiles(picked)
  // A long tail, as of incomes, is often capped at such a value.
  if (maximum - minimum > REACH.repeated * (high - low)) return []
  const steps = new Set(picked).size - 1
  if (steps < 2 || others < Math.max(QUARTILE_SAMPLES.minimum, values.length / 2)) return []
  const gap = (maximum - minimum) * Math.max(1, MIN_GAP_STEPS / steps)
  return [...present].filter((code) => !isWithin(code, { minimum: minimum - gap, maximum: maximum + gap }))
}

const pickValues = (values: Labels): Float32Array =>
  Float32Array.from(pickForQuartiles(values.length), (at) => values[at] as number)
