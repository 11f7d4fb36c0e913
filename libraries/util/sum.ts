/** Adds the values in order, so that results are reproducible to the bit. A missing value counts as 0. */
export function sum(values: Iterable<number | undefined>): number {
  return sumBy(values, (value) => value)
}

export function sumBy<Item>(items: Iterable<Item>, toNumber: (item: Item) => number | undefined): number {
  let total = 0
  for (const item of items) total += toNumber(item) ?? 0
  return total
}

export function product(values: readonly number[]): number {
  return values.reduce((total, value) => total * value, 1)
}
