// Memoization by object identity. Keys must be immutable; a result is cached until its key is garbage-collected.

export function memoize<Key extends object, Result>(compute: (key: Key) => Result): (key: Key) => Result {
  const cache = new WeakMap<Key, { readonly result: Result }>()
  return (key) => {
    const cached = cache.get(key)
    if (cached) return cached.result
    const result = compute(key)
    cache.set(key, { result })
    return result
  }
}

/** Caches the last result per key, and recomputes it when any input differs by identity. */
export function memoizeLast<Result>(): (
  key: object,
  inputs: readonly unknown[],
  compute: () => Result,
) => Result {
  const cache = new WeakMap<object, { readonly inputs: readonly unknown[]; readonly result: Result }>()
  return (key, inputs, compute) => {
    const cached = cache.get(key)
    if (cached?.inputs.length === inputs.length && cached.inputs.every((input, i) => input === inputs[i]))
      return cached.result
    const result = compute()
    cache.set(key, { inputs, result })
    return result
  }
}
