// The split under a Rows guarantee. Adding a sample leaves all others on their side, on which the accounting in
// federation/privacy/mechanism.ts relies.
import { hash } from 'node:crypto'

import { sequentialIndices } from '#training/runtime/samples.ts'

import type { SampleTable } from './read.ts'
import type { SplitIndices, SplitOptions } from './sample-set.ts'
import { createInputReader } from './windows/inputs.ts'
import { listIndices } from './windows/select.ts'

const HASH_RANGE = 2 ** 53

/** Returns an integer below HASH_RANGE. It must never change, because it decides which samples are held out. */
export function hashNumbers(numbers: Float64Array): number {
  return Number(hash('sha256', numbers, 'buffer').readBigUInt64BE() >> 11n)
}

/** Splits by the samples' values. */
export function splitTableIndependently(table: SampleTable, split: SplitOptions): SplitIndices {
  return splitByDraw(numberCopies(hashSamples(table)), split)
}

/** A group's side depends only on its id and the seed. `protectedGroups` numbers the groups from 0. */
export function splitGroupsIndependently(
  ids: Float64Array,
  split: SplitOptions,
): SplitIndices & { readonly protectedGroups: Uint32Array } {
  const numbers = new Map<number, number>()
  for (const id of ids) if (!numbers.has(id)) numbers.set(id, numbers.size)
  return { ...splitByDraw(ids, split), protectedGroups: Uint32Array.from(ids, (id) => numbers.get(id) ?? 0) }
}

function hashSamples(table: SampleTable): Float64Array {
  const { rows, labels, featureColumns, weights } = table
  const width = labels.length / rows
  const read = createInputReader(table)
  // Samples that differ only in weight are no copies: as copies, one more of them could move the others' weights.
  const values = new Float64Array(featureColumns.length + width + (weights ? 1 : 0))
  return new Float64Array(rows).map((_, row) => {
    values.set(read(row))
    values.set(labels.subarray(row * width, (row + 1) * width), featureColumns.length)
    if (weights) values[values.length - 1] = weights[row] as number
    // NaN has many bit patterns, and no valid value is infinite.
    for (let place = 0; place < values.length; place++)
      if (Number.isNaN(values[place])) values[place] = Infinity
    return hashNumbers(values)
  })
}

/** Mixes in each sample's occurrence number among equal samples. A table may have only a few distinct rows. */
function numberCopies(hashes: Float64Array): Float64Array {
  const numbered = new Float64Array(hashes.length)
  let previous = -1
  let occurrence = 0
  for (const sample of sortByValue(hashes)) {
    occurrence = at(hashes, sample) === previous ? occurrence + 1 : 0
    previous = at(hashes, sample)
    numbered[sample] = hashNumbers(Float64Array.of(previous, occurrence))
  }
  return numbered
}

/** A sample's side depends only on its key and the seed, so samples with equal keys stay together. */
export function splitByDraw(keys: Float64Array, { seed, fraction }: SplitOptions): SplitIndices {
  const draws = keys.map((key) => hashNumbers(Float64Array.of(seed, key)) / HASH_RANGE)
  return {
    training: listIndices(keys.length, (sample) => at(draws, sample) >= fraction),
    heldOut: listIndices(keys.length, (sample) => at(draws, sample) < fraction),
  }
}

function sortByValue(values: Float64Array): Uint32Array {
  return sequentialIndices(values.length).sort(
    (one, other) => at(values, one) - at(values, other) || one - other,
  )
}

function at(values: Float64Array, index: number): number {
  return values[index] as number
}
