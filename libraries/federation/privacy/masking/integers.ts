// Masks for an update of integers, which is sent as it is. The masks cancel modulo 2^32, so a sum that overflows would
// wrap unnoticed. Each member therefore adds a checksum that is linear in its words. The members' checksums add up to
// that of the true sum, which differs from that of a wrapped one. Unlike a bound on the values, this never rejects a sum
// that fits. Apart from a carry of at most five bits, the hub could compute the total checksum from the sum itself.
import type { Protection } from '../settings.ts'
import { buildTrailer, getEncoding, type Encoding } from './quantize.ts'

export type MaskEncoding = Encoding | 'Int32'

export function getMaskEncoding(protection: Protection): MaskEncoding {
  return protection.maskedSums ? 'Int32' : getEncoding(protection)
}

/** The largest prime below 2^26: the checksums of 32 members fit into a word, and a product fits into a float64. */
const MODULUS = 67_108_859
/** A primitive root, so no two positions have the same factor. */
const BASE = 40_692

/** A polynomial hash. It detects any single overflow, and misses several with a probability of 2⁻²⁶. */
export class Checksum {
  #value = 0

  push(words: Int32Array): void {
    let value = this.#value
    // eslint-disable-next-line @typescript-eslint/prefer-for-of -- an index avoids the iterator in this hot loop
    for (let i = 0; i < words.length; i++) {
      value = value * BASE + (words[i] as number)
      // This is several times faster than `%`, and its result is never negative.
      value -= Math.floor(value / MODULUS) * MODULUS
    }
    this.#value = value
  }

  /** The checksum takes the place of the number of clamped values. */
  getTrailer(samples: number): Int32Array {
    return buildTrailer(samples, this.#value)
  }

  /** @param total the sum of the members' checksums */
  matches(total: number): boolean {
    return total % MODULUS === this.#value
  }
}
