// rANS entropy coding (Duda 2013): one 31-bit state, bytewise renormalization, within 0.01 bits per token of the
// entropy. Corrupt input yields wrong tokens, but decoding always terminates and stays in bounds.
import { EncodingError } from '../errors.ts'

const PROBABILITY_BITS = 12
const TOTAL = 1 << PROBABILITY_BITS
const MASK = TOTAL - 1
/** The state stays within [LOWEST, LOWEST · 256). */
const LOWEST = 1 << 23
const STATE_BYTES = 4

/** Token frequencies and their cumulative starts. Frequencies sum to 4096, or to 0 for an unused table. */
export class FrequencyTable {
  readonly frequencies: Uint16Array
  readonly starts: Uint16Array
  #tokens: Uint8Array | undefined

  constructor(frequencies: Uint16Array) {
    this.frequencies = frequencies
    this.starts = new Uint16Array(frequencies.length)
    let sum = 0
    for (const [token, frequency] of frequencies.entries()) {
      this.starts[token] = sum
      sum += frequency
    }
    if (sum !== TOTAL && sum !== 0) {
      throw new EncodingError(`the frequencies of a table sum to ${sum}; they must sum to ${TOTAL}`)
    }
  }

  /** Normalizes counts to frequencies, giving at least 1 to every token that occurs. */
  static fromCounts(counts: Uint32Array): FrequencyTable {
    const sum = counts.reduce((total, count) => total + count, 0)
    const frequencies = new Uint16Array(counts.length)
    if (sum === 0) return new FrequencyTable(frequencies)
    for (const [token, count] of counts.entries()) {
      if (count > 0) frequencies[token] = Math.max(1, Math.round((count / sum) * TOTAL))
    }
    let excess = frequencies.reduce((total, frequency) => total + frequency, 0) - TOTAL
    while (excess !== 0) {
      const largest = frequencies.indexOf(Math.max(...frequencies))
      const change = excess > 0 ? Math.min(excess, (frequencies[largest] as number) >> 1) : excess
      frequencies[largest] = (frequencies[largest] as number) - change
      excess -= change
    }
    return new FrequencyTable(frequencies)
  }

  /** The slot-to-token lookup table, built lazily. */
  get tokens(): Uint8Array {
    if (this.#tokens) return this.#tokens
    const tokens = new Uint8Array(TOTAL)
    for (const [token, frequency] of this.frequencies.entries()) {
      const start = this.starts[token] as number
      tokens.fill(token, start, start + frequency)
    }
    return (this.#tokens = tokens)
  }
}

/** rANS is last-in, first-out, so the caller must write the tokens in reverse order. */
export class RansEncoder {
  readonly #bytes: Uint8Array
  #at: number
  #state = LOWEST

  /** @param capacity the maximum number of tokens */
  constructor(capacity: number) {
    this.#bytes = new Uint8Array(capacity * 2 + STATE_BYTES)
    this.#at = this.#bytes.length
  }

  put(table: FrequencyTable, token: number): void {
    const frequency = table.frequencies[token] as number
    let state = this.#state
    const limit = (LOWEST >> PROBABILITY_BITS) * 256 * frequency
    while (state >= limit) {
      this.#bytes[--this.#at] = state
      state >>= 8
    }
    const quotient = (state / frequency) | 0
    this.#state =
      (quotient << PROBABILITY_BITS) + (state - quotient * frequency) + (table.starts[token] as number)
  }

  finish(): Uint8Array {
    for (let i = 0; i < STATE_BYTES; i++) {
      this.#bytes[--this.#at] = this.#state
      this.#state >>= 8
    }
    return this.#bytes.slice(this.#at)
  }
}

export class RansDecoder {
  readonly #bytes: Uint8Array
  #at = STATE_BYTES
  #state: number

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
    const [a = 0, b = 0, c = 0, d = 0] = bytes
    this.#state = ((a << 24) | (b << 16) | (c << 8) | d) >>> 0
    if (bytes.length < STATE_BYTES || this.#state < LOWEST || this.#state >= LOWEST * 256) {
      throw new EncodingError('a block has an invalid initial rANS state')
    }
  }

  /** Decodes a token. Throws if the table is empty. Reading past the input yields zeros and makes `end()` throw. */
  take(table: FrequencyTable): number {
    const slot = this.#state & MASK
    const token = table.tokens[slot] as number
    const frequency = table.frequencies[token] as number
    if (frequency === 0) throw new EncodingError('a block uses a class whose frequency table is empty')
    let state = frequency * (this.#state >> PROBABILITY_BITS) + slot - (table.starts[token] as number)
    while (state < LOWEST && this.#at <= this.#bytes.length) {
      state = (state << 8) | (this.#bytes[this.#at++] ?? 0)
    }
    this.#state = state
    return token
  }

  /** Checks that all bytes were consumed and that the final state is valid. */
  end(): void {
    if (this.#at === this.#bytes.length && this.#state === LOWEST) return
    throw new EncodingError('a block is corrupt: invalid final rANS state')
  }
}
