/** Returns false if any item was skipped because of `shouldStop`. `work` must handle its own errors. */
export async function forEachConcurrent<Item>(
  items: readonly Item[],
  work: (item: Item) => Promise<void>,
  { concurrency, shouldStop }: { concurrency: number; shouldStop: () => boolean },
): Promise<boolean> {
  const waiting = items.values()
  let startedAll = true
  const worker = async (): Promise<void> => {
    for (const item of waiting) {
      if (shouldStop()) startedAll = false
      if (!startedAll) return
      await work(item)
    }
  }
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, worker))
  return startedAll
}
