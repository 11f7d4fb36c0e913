// How the hub divides the memory of its container. Connections get what agents, collectors and training pods need. Processes that
// read and compile models get what is left, and always a quarter.
import { memoryLimit } from '#federation/process/memory.ts'

const MIB = 1024 * 1024
/** For the hub itself. */
const HUB_BYTES = 192 * MIB
/** Of an agent or a training pod that waits, as measured: TLS, HTTP/2, and what the hub knows of its node. */
const CONNECTION_BYTES = 112 * 1024
/** The shares change in such steps: a job is judged by its share, and few nodes more or less are no reason to try again. */
const STEP_BYTES = 64 * MIB

export class HubMemory {
  readonly #limitBytes: number
  #nodes = (): number => 0

  constructor(limitBytes = memoryLimit()) {
    this.#limitBytes = limitBytes
  }

  /** @param nodes how many will connect */
  expect(nodes: () => number): void {
    this.#nodes = nodes
  }

  /** How many connections fit. */
  get mostConnections(): number {
    return Math.floor((this.#shared - this.#limitBytes / 4) / CONNECTION_BYTES)
  }

  get bytesForJobs(): number {
    const wanted = Math.floor((this.#nodes() * CONNECTION_BYTES) / STEP_BYTES) * STEP_BYTES
    return Math.max(this.#shared - wanted, this.#limitBytes / 4)
  }

  get #shared(): number {
    return Math.max(this.#limitBytes - HUB_BYTES, this.#limitBytes / 2)
  }
}
