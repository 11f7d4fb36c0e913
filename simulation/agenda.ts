// A discrete-event queue with a virtual clock. Time is frozen while an event runs and then jumps to the next event.
// Event order depends only on time and name.
import type { Clock } from '#operator/kube/clock.ts'

export interface Event {
  readonly atMs: number
  /** Breaks ties between equal times: hub and operator timers (empty name) run first, then devices by name. */
  readonly name: string
  /** Starts the event's computation early. Its result must not depend on earlier events. */
  readonly prepare?: () => void
  readonly happen: () => Promise<void> | void
}

export class Agenda implements Clock {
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
    return this.add({ atMs: this.#nowMs + Math.max(0, delayMs), name: '', happen: callback })
  }

  /** Schedules an event and returns a function that cancels it. */
  add(event: Event): () => void {
    const whole = { ...event, atMs: Math.max(this.#nowMs, Math.ceil(event.atMs)) }
    const place = this.#placeOf(whole)
    this.#events.splice(place, 0, whole)
    return () => {
      const index = this.#events.indexOf(whole)
      if (index >= 0) this.#events.splice(index, 1)
    }
  }

  /** Returns the next `count` events without removing them. */
  next(count: number): readonly Event[] {
    return this.#events.slice(0, count)
  }

  /** Runs the next event and returns it, or returns undefined if the queue is empty. */
  async proceed(): Promise<Event | undefined> {
    const event = this.#events.shift()
    if (!event) return undefined
    this.#nowMs = event.atMs
    await event.happen()
    return event
  }

  /** Returns the index after all events that sort before or equal to this one. */
  #placeOf(event: Event): number {
    let [low, high] = [0, this.#events.length]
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
