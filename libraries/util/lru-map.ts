/** A bounded map that evicts the least recently used entry when full. Iteration starts at that entry. */
export class LruMap<Value> extends Map<string, Value> {
  readonly #capacity: number

  constructor(capacity = 10_000) {
    super()
    this.#capacity = capacity
  }

  /** Returns the value without marking it as used. */
  peek(key: string): Value | undefined {
    return super.get(key)
  }

  override get(key: string): Value | undefined {
    const value = this.peek(key)
    if (value !== undefined) this.set(key, value)
    return value
  }

  /** Map's own method does not call `set`, so it would ignore the capacity. */
  override getOrInsertComputed(key: string, create: (key: string) => Value): Value {
    const value = this.has(key) ? (this.peek(key) as Value) : create(key)
    this.set(key, value)
    return value
  }

  override getOrInsert(key: string, value: Value): Value {
    return this.getOrInsertComputed(key, () => value)
  }

  override set(key: string, value: Value): this {
    this.delete(key)
    if (this.size >= this.#capacity) this.delete(this.keys().next().value ?? key)
    return super.set(key, value)
  }
}
