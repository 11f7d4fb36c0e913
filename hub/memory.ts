// Divides the hub container's memory. Connections of agents, collectors and training pods come first, with the twins.
// Compiler jobs get the remainder, but at least a quarter of the limit.
import { memoryLimit } from '#util/process/memory.ts'

const MIB = 1024 * 1024
/** Reserved for the hub process itself. */
const HUB_BYTES = 192 * MIB
/** Measured cost of one idle agent or training pod: TLS, HTTP/2 and the hub's state for its node. */
const CONNECTION_BYTES = 112 * 1024
/** The job limit changes in steps of this size, so that small fleet changes do not cause failed jobs to rerun. */
const STEP_BYTES = 64 * MIB

export class HubMemory {
  readonly #limitBytes: number
  #countConnections = (): number => 0
  #measureTwins = (): number => 0

  constructor(limitBytes = memoryLimit()) {
    this.#limitBytes = limitBytes
  }

  setExpected(countConnections: () => number, measureTwins = (): number => 0): void {
    this.#measureTwins = measureTwins
    this.#countConnections = countConnections
  }

  get maxConnections(): number {
    return Math.floor((this.#sharedBytes - this.#limitBytes / 4) / CONNECTION_BYTES)
  }

  get bytesForJobs(): number {
    const used = this.#countConnections() * CONNECTION_BYTES + this.#measureTwins()
    const reserved = Math.floor(used / STEP_BYTES) * STEP_BYTES
    return Math.max(this.#sharedBytes - reserved, this.#limitBytes / 4)
  }

  get #sharedBytes(): number {
    return Math.max(this.#limitBytes - HUB_BYTES, this.#limitBytes / 2)
  }
}
