// Tracks one device's latest values for properties with carryForwardSeconds.
import type { ReadingRules } from './rules.ts'

interface Reading {
  readonly timeMs: number
  readonly values: readonly (number | undefined)[]
}

interface LastValue {
  readonly value: number
  readonly timeMs: number
  /** When the device marked the value as no longer valid. */
  readonly untilMs?: number
  /** The preceding value, which an earlier, unfinished time step may still need. */
  readonly previous?: LastValue | undefined
}

/** Persisted form, keyed by property name. */
export type SavedValues = readonly (readonly [name: string, last: LastValue])[]

export class CarriedValues {
  readonly #properties: readonly ReadingRules[]
  readonly #last: Map<string, LastValue>

  constructor(properties: readonly ReadingRules[], saved: SavedValues = []) {
    this.#properties = properties
    this.#last = new Map(saved)
  }

  /**
   * Returns whether anything changed. `isUndated` marks a retained message without a timestamp. The broker resends such
   * a message on every connect, so it must not reset the age of a known value.
   */
  record({ timeMs, values }: Reading, nowMs: number, isUndated = false): boolean {
    let isChanged = false
    for (const [index, value] of values.entries())
      if (value !== undefined && this.recordOne(index, { value, timeMs }, nowMs, isUndated)) isChanged = true
    return isChanged
  }

  recordOne(index: number, { value, timeMs }: LastValue, nowMs: number, isUndated = false): boolean {
    const { name, carryForwardSeconds } = this.#properties[index] as ReadingRules
    if (carryForwardSeconds === undefined) return false
    const last = this.#last.get(name)
    // If the stored value is dated in the future, replace it. It was recorded before the clock was corrected.
    const isOutdated = last !== undefined && timeMs < last.timeMs && last.timeMs <= nowMs
    if (isOutdated || (isUndated && last?.value === value)) return false
    this.#last.set(name, { value, timeMs, previous: last && { ...last, previous: undefined } })
    return true
  }

  /** Invalidates a carried value. Returns whether anything changed. */
  withdraw({ place: index, timeMs }: { place: number; timeMs: number }, nowMs: number): boolean {
    const { name = '', whenMissing } = this.#properties[index] ?? {}
    if (whenMissing === 'Hold') return false
    const last = this.#last.get(name)
    if (!last || last.untilMs !== undefined || timeMs < last.timeMs) return false
    this.#last.set(name, { ...last, untilMs: Math.min(timeMs, nowMs) })
    return true
  }

  /** Returns the value to carry into a row that spans these times. Ignores expired, withdrawn and later values. */
  valueFor(index: number, firstMs: number, lastMs: number): number | undefined {
    const { name = '', carryForwardSeconds } = this.#properties[index] ?? {}
    const newest = this.#last.get(name)
    const last = newest && newest.timeMs > lastMs ? newest.previous : newest
    if (!last || carryForwardSeconds === undefined || (last.untilMs ?? Infinity) <= lastMs) return undefined
    return last.timeMs <= lastMs && firstMs - last.timeMs <= carryForwardSeconds * 1000
      ? last.value
      : undefined
  }

  save(): SavedValues {
    return [...this.#last]
  }
}
