// Hashes of names, and a map keyed by them. A folder may have a million files, so nothing here allocates per entry.

/** Exclusive upper bound of all hashes. */
export const HASH_RANGE = 2 ** 53

/** cyrb53, a public-domain hash. It must never change, because it decides which files are held out. */
export function hashText(text: string, seed = 0): number {
  let low = 0xdeadbeef ^ seed
  let high = 0x41c6ce57 ^ seed
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    low = Math.imul(low ^ code, 2654435761)
    high = Math.imul(high ^ code, 1597334677)
  }
  low = Math.imul(low ^ (low >>> 16), 2246822507) ^ Math.imul(high ^ (high >>> 13), 3266489909)
  high = Math.imul(high ^ (high >>> 16), 2246822507) ^ Math.imul(low ^ (low >>> 13), 3266489909)
  return 2 ** 32 * (high & 0x1fffff) + (low >>> 0)
}

const EMPTY = -1

/** Spare slots keep the probe sequences short. */
const SLOTS_PER_KEY = 1.4

/** Maps hashes to 32-bit integers, with open addressing. */
export class HashMap {
  readonly #keys: Float64Array
  readonly #values: Int32Array

  /** @param capacity must be at least the number of keys that will be set */
  constructor(capacity: number) {
    const slots = Math.ceil(capacity * SLOTS_PER_KEY) + 1
    this.#keys = new Float64Array(slots).fill(EMPTY)
    this.#values = new Int32Array(slots)
  }

  get(key: number): number | undefined {
    const slot = this.#findSlot(key)
    return this.#keys[slot] === EMPTY ? undefined : this.#values[slot]
  }

  set(key: number, value: number): void {
    const slot = this.#findSlot(key)
    this.#keys[slot] = key
    this.#values[slot] = value
  }

  #findSlot(key: number): number {
    const keys = this.#keys
    let slot = key % keys.length
    while (keys[slot] !== EMPTY && keys[slot] !== key) slot = (slot + 1) % keys.length
    return slot
  }
}
