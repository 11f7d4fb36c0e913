// A discrete-event queue with a virtual clock. Time is frozen while an event runs and then jumps to the next event.
// Event order depends only on time and name.
import type { Clock } from '#util/clock.ts'

export interface Event {
  readonly atMs: number
  /** Orders simultaneous events. Hub and operator timers have an empty name, so they run before device events. */
  readonly name: string
  /** Starts the event's computation early. The computation must not depend on earlier events. */
  readonly prepare?: () => void
  readonly run: () => Promise<void> | void
}

export class EventQueue implements Clock {
  /** Sorted in execution order. */
  readonly #events: Event[] = []
  #nowMs: number

  constructor(startMs: number) {
    this.#nowMs = startMs
  }

  now(): number {
    return this.#nowMs
  }

  monotonic(): number {
    return this.#nowMs
  }

  after(delayMs: number, callback: () => void): () => void {
    return this.add({ atMs: this.#nowMs + Math.max(0, delayMs), name: '', run: callback })
  }

  /** Schedules an event and returns a function that cancels it. */
  add(event: Event): () => void {
    const scheduled = { ...event, atMs: Math.max(this.#nowMs, Math.ceil(event.atMs)) }
    const position = this.#findInsertIndex(scheduled)
    this.#events.splice(position, 0, scheduled)
    return () => {
      const index = this.#events.indexOf(scheduled)
      if (index >= 0) this.#events.splice(index, 1)
    }
  }

  peek(count: number): readonly Event[] {
    return this.#events.slice(0, count)
  }

  /** Runs the next event and returns it, or returns undefined if the queue is empty. */
  async step(): Promise<Event | undefined> {
    const event = this.#events.shift()
    if (!event) return undefined
    this.#nowMs = event.atMs
    await event.run()
    return event
  }

  /** Returns the index of the first queued event that must run after `event`. */
  #findInsertIndex(event: Event): number {
    let low = 0
    let high = this.#events.length
    while (low < high) {
      const middle = (low + high) >>> 1
      const other = this.#events[middle]
      if (other && !comesBefore(event, other)) low = middle + 1
      else high = middle
    }
    return low
  }
}

function comesBefore(a: Event, b: Event): boolean {
  return a.atMs === b.atMs ? a.name < b.name : a.atMs < b.atMs
}
