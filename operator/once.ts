// What was made of an object, kept for as long as the object is: nobody changes objects here, so the same one gives the same result.

/** Computes once for each object. */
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

/** Keeps the last result for each object, and computes it anew when one of the inputs is not the same as then. */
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
