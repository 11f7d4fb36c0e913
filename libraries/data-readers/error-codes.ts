// Recognizes error codes, such as -9999, by a node's own values. It needs no survey, so it also works in a retraining,
// and if every node has the code. Pure.
import type { ValueLimit } from '#federation/wire/generated/tributary.ts'

import type { Dataset } from './dataset.ts'
import { countByClass } from './stratified.ts'
import { listIndices } from './windows/select.ts'

export type Range = Pick<ValueLimit, 'minimum' | 'maximum'>

/** A device has few error codes. A column with more distinct extreme values has measured them. */
export const MAX_CODES = 3
/**
 * In interquartile ranges. A single value must be 400 deviations of a normal distribution away, which is beyond nearly
 * every long tail. A tail does not repeat one value, so 27 deviations suffice for a value that does.
 */
export const REACH = { single: 300, repeated: 20 }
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
  const values = picked.filter(Number.isFinite).sort()
  if (values.length < QUARTILE_SAMPLES.minimum) return undefined
  const [low = 0, middle = 0, high = 0] = [1, 2, 3].map((quarter) => values[(quarter * values.length) >> 2])
  const width = reach * (high - low)
  return low < middle && middle < high ? { minimum: low - width, maximum: high + width } : undefined
}

/** A missing value is within every range. */
export const isWithin = (value: number, range: Range | undefined): boolean =>
  !range || !(value < range.minimum || value > range.maximum)

/** Returns the samples with a code among their labels, which must be quantities. Each output has its own range. */
export function findLabelCodes({ labels, rows }: Pick<Dataset, 'labels' | 'rows'>): Set<number> {
  const outputs = labels.length / rows
  const coded = new Set<number>()
  for (let output = 0; output < outputs; output++) {
    const get = (sample: number): number => labels[sample * outputs + output] as number
    const picked = Float32Array.from(pickForQuartiles(rows), get)
    const near = measureRange(picked, REACH.repeated)
    const beyond = near ? [...listIndices(rows, (sample) => !isWithin(get(sample), near))] : []
    const counts = countByClass(beyond.map(get))
    if (counts.size === 0 || counts.size > MAX_CODES) continue
    const far = measureRange(picked, REACH.single)
    for (const sample of beyond)
      if (counts.get(get(sample)) !== 1 || !isWithin(get(sample), far)) coded.add(sample)
  }
  return coded
}
