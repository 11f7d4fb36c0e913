// Updates as integers modulo 2^32. A member's vector is one word per parameter, followed by a trailer. The words of 32
// honest members cannot overflow, so their sum is exact.
import { MAX_GROUP_MEMBERS, type Protection } from '../settings.ts'
import { applyMasks } from './masks.ts'

/** The integer that stands for `range`. */
const SCALE = 2 ** 31 / MAX_GROUP_MEMBERS - 1

/** The constant 1, the two halves of the weight, and the number of clamped values. */
export const TRAILER_WORDS = 4
const WEIGHT_HALF = 2 ** 15

/** The same for all members and the hub. */
export interface Encoding {
  /** Values beyond ±range are clamped. */
  readonly range: number
  readonly maxWeight: number
  readonly maximumNorm?: number
}

export interface Trailer {
  readonly weight: number
  readonly clampedValues: number
}

/** Throws unless the settings have secure aggregation, without adaptive clipping. */
export function getEncoding({ clipping, maxSamples = 1, secureAggregation }: Protection): Encoding {
  if (!secureAggregation || clipping?.type === 'Adaptive')
    throw new RangeError('masking needs secureAggregation, and either fixed clipping or none')
  // Nodes has no maxSamples, so every node weighs 1.
  if (!clipping) return { range: secureAggregation.maxChange, maxWeight: maxSamples }
  const { maximumNorm } = clipping
  // No value of a clipped update exceeds the norm, so nothing is clamped.
  return { range: maximumNorm, maxWeight: maxSamples, maximumNorm }
}

/** What a member knows about its whole update before it quantizes the first slice. */
export interface Contribution {
  readonly samples: number
  readonly length: number
  readonly norm: number
  /** Secret: who knows the rounding's random numbers learns a little more from a sum. */
  readonly roundingKey: Uint8Array
}

/** Clips, clamps, weights and rounds an update, slice by slice. The result does not depend on the slices. */
export class Quantizer {
  readonly #range: number
  readonly #weight: number
  readonly #clip: number
  readonly #scale: number
  readonly #roundingKey: Uint8Array
  #position = 0
  #clampedValues = 0

  constructor(
    { range, maxWeight, maximumNorm }: Encoding,
    { samples, length, norm, roundingKey }: Contribution,
  ) {
    if (!Number.isFinite(norm)) throw new RangeError('the update has a value that is infinite or NaN')
    this.#range = range
    this.#weight = Math.min(samples, maxWeight)
    this.#scale = (SCALE / range) * (this.#weight / maxWeight)
    this.#roundingKey = roundingKey
    // Rounding moves each value by less than one step, and so the vector by less than step * sqrt(length). Clipping to
    // that much less keeps the norm of what is sent within maximumNorm, which is the sensitivity of Nodes. Nodes
    // has weight 1; the hub allows for the coarser steps of smaller weights.
    const limit = (maximumNorm ?? Infinity) - (range / SCALE) * Math.sqrt(length)
    this.#clip = norm > limit ? limit / norm : 1
  }

  /** Rounds up with a probability equal to the fraction, which has no bias. */
  next(values: Float32Array): Int32Array {
    const words = new Int32Array(values.length)
    applyMasks(words, this.#position, [{ key: this.#roundingKey, sign: 1 }])
    this.#position += values.length
    const range = this.#range
    const clip = this.#clip
    const scale = this.#scale
    let clamped = 0
    for (let i = 0; i < values.length; i++) {
      let value = (values[i] as number) * clip
      if (Math.abs(value) > range) {
        value = Math.sign(value) * range
        clamped++
      }
      // With 24 random bits, the sum stays below SCALE + 1 despite floating-point error.
      words[i] = Math.floor(value * scale + (((words[i] as number) >>> 8) + 0.5) / 2 ** 24)
    }
    this.#clampedValues += clamped
    return words
  }

  /** Call after the last slice. */
  getTrailer(): Int32Array {
    return buildTrailer(this.#weight, Math.min(this.#clampedValues, SCALE))
  }
}

export function buildTrailer(weight: number, lastWord: number): Int32Array {
  return Int32Array.of(1, weight % WEIGHT_HALF, weight / WEIGHT_HALF, lastWord)
}

export function sumSquares(values: Float32Array): number {
  let sum = 0
  // eslint-disable-next-line @typescript-eslint/prefer-for-of -- an index avoids the iterator in this hot loop
  for (let i = 0; i < values.length; i++) sum += (values[i] as number) ** 2
  return sum
}

/** Reads the totals from the unmasked sum of `survivors` trailers. Undefined if honest members cannot have sent them. */
export function readTrailer(words: Int32Array, survivors: number): Trailer | undefined {
  const [count, low = -1, high = -1, clampedValues = -1] = words
  const weight = high * WEIGHT_HALF + low
  const isPlausible = count === survivors && Math.min(low, high, clampedValues) >= 0 && weight >= survivors
  return isPlausible ? { weight, clampedValues } : undefined
}

/** Writes the sum of the members' weighted updates, divided by `divisor`: with the total weight, their mean. */
export function dequantize(
  words: Int32Array,
  into: Float32Array | Float64Array,
  { range, maxWeight }: Encoding,
  divisor: number,
): void {
  const step = (range / SCALE) * (maxWeight / divisor)
  for (let i = 0; i < words.length; i++) into[i] = (words[i] as number) * step
}
