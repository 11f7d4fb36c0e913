// Lets large images decode at the same time only while the process has memory to spare. It changes no result.
import { setImmediate } from 'node:timers/promises'

import { collectGarbage, memoryLimit, privateMemory } from '#util/process/memory.ts'
import { SerialQueue } from '#util/serial-queue.ts'

/** Two such jobs fit into what a training pod's memory estimate allows for decoding. */
const SMALL_BYTES = 16 * 2 ** 20

interface Memory {
  readonly getFreeBytes: () => number
  readonly collect: () => void
}

const PROCESS: Memory = { getFreeBytes: () => memoryLimit() - privateMemory(), collect: collectGarbage }

export class MemoryGate {
  readonly #memory: Memory
  readonly #admissions = new SerialQueue()
  /** The bytes of each large job that has started. */
  readonly #running = new Map<Promise<unknown>, number>()

  constructor(memory = PROCESS) {
    this.#memory = memory
  }

  /** A job that does not fit runs alone, after the earlier ones' memory was freed. `bytes` is an upper bound. */
  async run<Result>(bytes: number, work: () => Promise<Result>): Promise<Result> {
    if (bytes <= SMALL_BYTES) return await work()
    const { result } = await this.#admissions.run(async () => {
      await this.#makeRoom(bytes)
      const started = work()
      this.#running.set(started, bytes)
      // The caller handles the rejection.
      const forget = (): boolean => this.#running.delete(started)
      started.then(forget, forget)
      return { result: started }
    })
    return await result
  }

  async #makeRoom(bytes: number): Promise<void> {
    const needed = [...this.#running.values()].reduce((sum, each) => sum + each, bytes)
    if (needed <= this.#memory.getFreeBytes()) return
    await Promise.allSettled(this.#running.keys())
    // By the next turn, the callers have resized their pixels and dropped them.
    await setImmediate()
    this.#memory.collect()
  }
}
