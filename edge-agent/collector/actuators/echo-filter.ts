// Prevents a feedback loop by recognizing an actuator's own commands in a sensor's subscription. The broker address,
// topic and payload must all match, so a device's readings on the same topic are kept.
import { LruMap } from '#util/lru-map.ts'

/** A broker is assumed to echo a message within this time. */
const ECHO_MS = 10_000
const MAX_COMMANDS = 10_000

export class EchoFilter {
  readonly #clock: () => number
  readonly #sentMs = new LruMap<number>(MAX_COMMANDS)

  /** @param clock returns milliseconds */
  constructor(clock: () => number) {
    this.#clock = clock
  }

  /** Call before publishing. */
  expect(address: string, topic: string, payload: string): void {
    this.#sentMs.set(`${address}\0${topic}\0${payload}`, this.#clock())
  }

  has(address: string, topic: string, payload: Uint8Array): boolean {
    if (this.#sentMs.size === 0) return false
    const sentMs = this.#sentMs.peek(`${address}\0${topic}\0${Buffer.from(payload).toString()}`)
    return sentMs !== undefined && this.#clock() - sentMs < ECHO_MS
  }
}
