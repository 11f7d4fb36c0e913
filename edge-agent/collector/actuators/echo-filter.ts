// Recognizes an actuator's own commands when a sensor's subscription receives them, which would otherwise create a
// feedback loop. Broker address, topic and payload must all match, so a device's readings on the same topic are kept.
import { touchLruEntry } from './lru.ts'

/** A broker is assumed to echo a message within this time. */
const ECHO_MS = 10_000
const MAX_COMMANDS = 10_000

export class EchoFilter {
  readonly #clock: () => number
  readonly #commands = new Map<string, { sentMs: number }>()

  /** @param clock returns milliseconds */
  constructor(clock: () => number) {
    this.#clock = clock
  }

  /** Call before publishing. */
  expect(address: string, topic: string, payload: string): void {
    const key = `${address}\0${topic}\0${payload}`
    touchLruEntry(this.#commands, key, { capacity: MAX_COMMANDS, create: () => ({ sentMs: 0 }) }).sentMs =
      this.#clock()
  }

  has(address: string, topic: string, payload: Uint8Array): boolean {
    if (this.#commands.size === 0) return false
    const command = this.#commands.get(`${address}\0${topic}\0${Buffer.from(payload).toString()}`)
    return command !== undefined && this.#clock() - command.sentMs < ECHO_MS
  }
}
