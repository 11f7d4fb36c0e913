// An LRU map. Its size is bounded because the keys come from devices.
const MAXIMUM_KEYS = 10_000

export class LruMap<Value> {
  readonly #values = new Map<string, Value>()

  get(key: string): Value | undefined {
    const value = this.#values.get(key)
    if (value !== undefined) this.set(key, value)
    return value
  }

  set(key: string, value: Value): void {
    this.#values.delete(key)
    this.#values.set(key, value)
    if (this.#values.size > MAXIMUM_KEYS) this.#values.delete(this.#values.keys().next().value ?? key)
  }

  delete(key: string): void {
    this.#values.delete(key)
  }
}
