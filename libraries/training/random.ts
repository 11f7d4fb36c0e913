/*
 * Seeded PRNG for training: xoshiro128** (Blackman and Vigna), initialized by SplitMix32 from a 53-bit seed and a
 * stream number. The sequence must stay identical across machines and releases, so that rounds are reproducible. Not
 * cryptographically secure.
 */

export class Random {
  private readonly state: Uint32Array

  constructor(seed: number, stream = 0) {
    if (!Number.isSafeInteger(seed) || seed < 0) {
      throw new RangeError(`seed is ${seed}, expected an integer from 0 to 2^53 - 1`)
    }
    this.state = Uint32Array.from(splitMix32([seed >>> 0, Math.floor(seed / 2 ** 32), stream >>> 0]))
  }

  /** An integer, uniform over [0, 2^32). */
  uint32(): number {
    const s = this.state
    const a = s[0] ?? 0
    const b = s[1] ?? 0
    const c = s[2] ?? 0
    const d = s[3] ?? 0
    const result = Math.imul(rotateLeft(Math.imul(b, 5), 7), 9) >>> 0
    s[0] = a ^ d ^ b
    s[1] = b ^ c ^ a
    s[2] = c ^ a ^ (b << 9)
    s[3] = rotateLeft(d ^ b, 11)
    return result
  }

  /** An integer, uniform over [0, bound), without modulo bias. */
  below(bound: number): number {
    const limit = 2 ** 32 - (2 ** 32 % bound)
    let value = this.uint32()
    while (value >= limit) value = this.uint32()
    return value % bound
  }

  /** Fills with numbers uniform over [0, 1), each a multiple of 2^-24 and so exact as float32. */
  fillUniform(target: Float32Array): void {
    for (let i = 0; i < target.length; i++) target[i] = (this.uint32() >>> 8) / 2 ** 24
  }

  /** Fills with standard normal numbers, two at a time (Box and Muller, 1958). */
  fillNormal(target: Float32Array): void {
    for (let i = 0; i < target.length; i += 2) {
      const radius = Math.sqrt(-2 * Math.log((this.uint32() + 1) / 2 ** 32))
      const angle = 2 * Math.PI * (this.uint32() / 2 ** 32)
      target[i] = radius * Math.cos(angle)
      if (i + 1 < target.length) target[i + 1] = radius * Math.sin(angle)
    }
  }

  /** Shuffles in place (Fisher-Yates). */
  shuffle(items: Uint32Array): void {
    for (let i = items.length - 1; i > 0; i--) {
      const j = this.below(i + 1)
      const swapped = items[i] ?? 0
      items[i] = items[j] ?? 0
      items[j] = swapped
    }
  }

  /** Returns the indices below `count` in random order. */
  permute(count: number): Uint32Array {
    const order = new Uint32Array(count)
    for (let index = 0; index < count; index++) order[index] = index
    this.shuffle(order)
    return order
  }

  toShuffled<Item>(items: readonly Item[]): Item[] {
    return Array.from(this.permute(items.length), (index) => items[index] as Item)
  }
}

function rotateLeft(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits))
}

/** Mixes any number of input words into four state words. */
function splitMix32(words: readonly number[]): number[] {
  let counter = 0
  const next = (): number => {
    counter = (counter + 0x9e3779b9) | 0
    let z = counter ^ (counter >>> 16)
    z = Math.imul(z, 0x21f0aaad)
    z ^= z >>> 15
    z = Math.imul(z, 0x735a2d97)
    return (z ^ (z >>> 15)) >>> 0
  }
  for (const word of words) counter = (next() ^ word) | 0
  return [next(), next(), next(), next() | 1]
}
