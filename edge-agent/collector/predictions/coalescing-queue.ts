// A work queue with limited concurrency. Each device runs one item at a time, and only its newest item waits.
export class CoalescingQueue<Item> {
  readonly #work: (device: string, item: Item) => Promise<void>
  readonly #maxConcurrent: number
  readonly #waiting = new Map<string, Item>()
  readonly #busy = new Set<string>()

  /** @param work must not reject: a rejection crashes the process */
  constructor(work: (device: string, item: Item) => Promise<void>, maxConcurrent: number) {
    this.#work = work
    this.#maxConcurrent = maxConcurrent
  }

  /** Returns the device's waiting item. */
  peek(device: string): Item | undefined {
    return this.#waiting.get(device)
  }

  /** Whether an item of the device would start at once, and leave half of the capacity to others. */
  isIdle(device: string): boolean {
    return !this.#busy.has(device) && this.#busy.size < this.#maxConcurrent / 2
  }

  /** Queues the item, in place of the device's waiting item. */
  add(device: string, item: Item): void {
    this.#waiting.set(device, item)
    this.#startNext()
  }

  #startNext(): void {
    for (const [device, item] of this.#waiting) {
      if (this.#busy.size >= this.#maxConcurrent) return
      if (this.#busy.has(device)) continue
      this.#waiting.delete(device)
      this.#busy.add(device)
      const end = () => {
        this.#busy.delete(device)
        this.#startNext()
      }
      this.#work(device, item).then(end, (error: unknown) => {
        throw error
      })
    }
  }
}
