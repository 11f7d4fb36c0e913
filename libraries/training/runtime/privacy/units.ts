/* The units that DP-SGD samples and clips: single samples, or the groups of `protectedGroups`. */
import type { PrivateSteps } from '../requests.ts'
import type { SampleSource } from '../sample-source.ts'

export interface Units {
  readonly count: number
  getSamples: (unit: number) => Uint32Array
}

/** Numbers the groups in the order of their first samples. */
export function listUnits({ count, protectedGroups: groups }: SampleSource): Units {
  if (!groups) return { count, getSamples: (unit) => Uint32Array.of(unit) }
  if (groups.length !== count)
    throw new RangeError(`samples.protectedGroups has ${groups.length} elements, expected ${count}`)
  const numbers = new Map<number, number>()
  for (const group of groups) if (!numbers.has(group)) numbers.set(group, numbers.size)
  const units = groups.map((group) => numbers.get(group) as number)
  // A counting sort. Each entry is first the end of its unit, and moves to the start as the samples are placed.
  const starts = new Uint32Array(numbers.size + 1)
  for (const unit of units) starts[unit] = (starts[unit] as number) + 1
  for (let unit = 1; unit < starts.length; unit++)
    starts[unit] = (starts[unit] as number) + (starts[unit - 1] as number)
  const samples = new Uint32Array(count)
  for (let sample = count - 1; sample >= 0; sample--) {
    const unit = units[sample] as number
    const place = (starts[unit] as number) - 1
    starts[unit] = place
    samples[place] = sample
  }
  return { count: numbers.size, getSamples: (unit) => samples.subarray(starts[unit], starts[unit + 1]) }
}

/**
 * Shuffles a batch in place. In a fixed order, one more sample would move all later ones to other graph calls, and
 * change the rounding errors of every call. A secret order with one more sample is the same as appending it and
 * swapping it with a random one, which changes at most two calls, however large the batch is.
 */
export function shuffleSecretly(batch: Uint32Array, privacy: Pick<PrivateSteps, 'fillRandom'>): void {
  const words = new Uint32Array(2 * batch.length)
  privacy.fillRandom(words)
  for (let last = 1; last < batch.length; last++) {
    const bits = (words[2 * last] as number) * 2 ** 20 + ((words[2 * last + 1] as number) >>> 12)
    const other = Math.floor(bits * 2 ** -52 * (last + 1))
    const moved = batch[other] as number
    batch[other] = batch[last] as number
    batch[last] = moved
  }
}
