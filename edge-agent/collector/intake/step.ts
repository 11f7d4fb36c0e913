// Aggregates one device's readings over one step. Late readings reopen a closed step and are merged into its row.
import { Aggregate, reduceStep, type Totals } from '#data-readers/readings/aggregate.ts'
import type { Property } from '../configuration.ts'
import type { Reading } from '../payloads/read.ts'
import type { Row, StepOrigin } from '../row.ts'

type Range = readonly [firstMs: number, lastMs: number]

/** Persisted form. Properties are keyed by name, because the DeviceProfile may change between restarts. */
export interface SavedStep {
  readonly device: string
  readonly beginMs: number
  readonly stepMs?: number
  readonly totals: Readonly<Record<string, Totals | undefined>>
  readonly readings?: number
  readonly dueMs?: number
  readonly heardMs?: number
  readonly isQueued?: boolean
  readonly closed?: Readonly<Record<string, ClosedValue | undefined>> | undefined
}

/** A property's value when the step last closed, and the time range that this value covers. */
interface ClosedValue {
  readonly value: number | null
  readonly covered?: Range | undefined
}

export class Step {
  readonly beginMs: number
  /** When the step closes, on the node's clock. It closes earlier if a later step begins. */
  dueMs = 0
  /** Sequence number of the last reading, for LRU eviction. */
  touched = 0
  isQueued = false
  /** Arrival time of the newest reading. */
  heardMs = 0
  readonly #properties: readonly Property[]
  readonly #aggregates: (Aggregate | undefined)[] = []
  /** Readings added since the step was last closed. */
  #readings = 0
  #closed: readonly (ClosedValue | undefined)[] | undefined

  constructor(properties: readonly Property[], beginMs: number) {
    this.#properties = properties
    this.beginMs = beginMs
  }

  static restore(properties: readonly Property[], saved: SavedStep): Step {
    const step = new Step(properties, saved.beginMs)
    const { closed } = saved
    for (const { name } of properties) {
      const totals = Object.hasOwn(saved.totals, name) ? saved.totals[name] : undefined
      step.#aggregates.push(totals && totals.count > 0 ? new Aggregate(totals) : undefined)
    }
    step.#readings = saved.readings ?? 1
    step.#closed = closed && properties.map(({ name }) => closed[name])
    step.dueMs = saved.dueMs ?? 0
    step.heardMs = saved.heardMs ?? saved.beginMs
    step.isQueued = saved.isQueued ?? false
    return step
  }

  get isOpen(): boolean {
    return this.#readings > 0
  }

  get hasRow(): boolean {
    return this.#closed !== undefined
  }

  /** Whether the step's row already covers the reading's time. If so, the reading may be a duplicate. */
  covers({ timeMs, values }: Reading): boolean {
    return (
      this.#closed?.some((closed, index) => {
        const range = closed?.covered
        return range !== undefined && values[index] !== undefined && timeMs >= range[0] && timeMs <= range[1]
      }) ?? false
    )
  }

  add(timeMs: number, values: Reading['values']): void {
    this.#readings += 1
    for (const [index, value] of values.entries()) {
      if (value !== undefined) (this.#aggregates[index] ??= new Aggregate()).add(value, timeMs)
    }
  }

  /** @param fallback supplies the value of a property that no reading contained */
  close(fallback: (index: number) => number | null): { values: Row['values']; origin: StepOrigin } {
    const replaces = this.#closed?.map((closed) => closed?.value ?? null)
    const values = this.#properties.map(
      ({ aggregate }, index) =>
        reduceStep(aggregate, this.#aggregates[index]) ?? replaces?.[index] ?? fallback(index),
    )
    const origin = { readings: this.#readings, replaces }
    this.#closed = values.map((value, index) => ({ value, covered: this.#aggregates[index]?.range }))
    this.#readings = 0
    this.dueMs = 0
    return { values, origin }
  }

  save(device: string, stepMs: number): SavedStep {
    const byName = <Value>(values: readonly Value[]) =>
      Object.fromEntries(this.#properties.map(({ name }, index) => [name, values[index]]))
    const { beginMs, dueMs, heardMs, isQueued } = this
    return {
      device,
      beginMs,
      stepMs,
      dueMs,
      heardMs,
      isQueued,
      readings: this.#readings,
      totals: byName(this.#aggregates.map((aggregate) => aggregate?.totals)),
      closed: this.#closed && byName(this.#closed),
    }
  }
}

/**
 * Picks the least recently used of two or more steps. Avoids the newest step, which receives live readings. Also avoids
 * the first step after `beginMs` (the start of the step being opened), because a backlog ends there.
 */
export function pickStepToEvict(steps: readonly Step[], beginMs: number, newestMs: number): Step {
  const nextMs = Math.min(...steps.map((step) => step.beginMs).filter((otherMs) => otherMs > beginMs))
  const rank = (step: Step) => (step.beginMs === newestMs ? 2 : Number(step.beginMs === nextMs))
  return steps.reduce((one, other) =>
    (rank(one) - rank(other) || one.touched - other.touched || one.beginMs - other.beginMs) < 0 ? one : other,
  )
}
