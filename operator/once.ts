// Memoization by object identity. Keys must be immutable; a result is cached until its key is garbage-collected.

/** Calls `compute` at most once per key. */
export function once<Key extends object, Result>(compute: (key: Key) => Result): (key: Key) => Result {
  const made = new WeakMap<Key, { readonly result: Result }>()
  return (key) => {
    const known = made.get(key)
    if (known) return known.result
    const result = compute(key)
    made.set(key, { result })
    return result
  }
}

/** Caches the last result per key, and recomputes it when any input differs by identity. */
export function whileSame<Result>(): (
  key: object,
  inputs: readonly unknown[],
  compute: () => Result,
) => Result {
  const made = new WeakMap<object, { readonly inputs: readonly unknown[]; readonly result: Result }>()
  return (key, inputs, compute) => {
    const known = made.get(key)
    if (known?.inputs.length === inputs.length && known.inputs.every((input, i) => input === inputs[i]))
      return known.result
    const result = compute()
    made.set(key, { inputs, result })
    return result
  }
}
