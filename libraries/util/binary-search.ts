/** Returns the index of the first match, or the length if there is none. All items after a match must match too. */
export function findFirst<Item>(items: ArrayLike<Item>, matches: (item: Item) => boolean): number {
  let low = 0
  let high = items.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (matches(items[middle] as Item)) high = middle
    else low = middle + 1
  }
  return low
}

export function includesSorted(sorted: ArrayLike<number>, value: number): boolean {
  return sorted[findFirst(sorted, (each) => each >= value)] === value
}
