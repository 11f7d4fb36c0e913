// Memoization by identity. Keys must be immutable; a result is cached until its key is garbage-collected or replaced.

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

/** Caches the result for the most recent text. Callers share that result, so they must not change it. */
export function memoizeText<Result>(parse: (text: string) => Result): (text: string) => Result {
  let last: { readonly text: string; readonly result: Result } | undefined
  return (text) => {
    if (last?.text !== text) last = { text, result: parse(text) }
    return last.result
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
