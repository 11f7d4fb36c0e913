// Processes items with bounded concurrency.

/**
 * Returns whether every item was started.
 * @param work must handle its own errors
 * @param shouldStop once it returns true, no more items are started
 */
export async function sideBySide<Item>(
  items: readonly Item[],
  work: (item: Item) => Promise<void>,
  { atOnce, enough }: { atOnce: number; enough: () => boolean },
): Promise<boolean> {
  const waiting = items.values()
  let isWhole = true
  const worker = async (): Promise<void> => {
    for (const item of waiting) {
      if (enough()) isWhole = false
      if (!isWhole) return
      await work(item)
    }
  }
  await Promise.all(Array.from({ length: Math.min(atOnce, items.length) }, worker))
  return isWhole
}
