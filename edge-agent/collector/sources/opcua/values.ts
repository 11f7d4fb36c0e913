// Builds a sensor's readings from OPC UA notifications. Readings require a server confirmation, so they stop if the
// server hangs. An unusable value is reported and recorded as missing; other nodes are unaffected.
import { isOutOfRange } from '#data-readers/readings/rules.ts'
import type { Property, Sensor } from '../../configuration.ts'
import { PayloadError, toPropertyValue } from '../../payloads/fields.ts'
import type { Reading } from '../../payloads/read.ts'
import { SecondResampler } from './resampler.ts'
import type { SensorSink } from '../source.ts'

export interface Change {
  /** Index into `nodeIds`. */
  readonly node: number
  /** Time between the change and the publication of its message. */
  readonly ageMs: number
  readonly value: unknown
  /** Status code name, unless the status is Good. */
  readonly badStatus?: string | undefined
  /** The server has discarded earlier changes. */
  readonly isOverflow?: boolean
}

export interface ValuesContext {
  readonly sink: SensorSink
  readonly node: string
  /** Unix milliseconds. */
  readonly now: () => number
}

/** If two confirmations are further apart than this, the values in between are treated as unknown. */
export const SILENT_MS = 3_000
const MAX_LISTED_PROBLEMS = 3

export class SensorValues {
  /** Distinct node ids. Several properties may read elements of the same array node. */
  readonly nodeIds: readonly string[]
  readonly #properties: readonly Property[]
  /** For each node, the indexes of its properties. */
  readonly #propertyIndexes: readonly (readonly number[])[]
  readonly #device: string
  readonly #context: ValuesContext
  readonly #resampler: SecondResampler | undefined
  readonly #values: (number | undefined)[]
  /** Why a property has no value, keyed by property index. */
  readonly #problems = new Map<number, string>()
  #confirmedMs = -Infinity

  constructor({ properties, device, stepSeconds }: Sensor, context: ValuesContext) {
    const fields = properties.map(({ name, field = name }) => field)
    this.nodeIds = [...new Set(fields)]
    this.#propertyIndexes = this.nodeIds.map((id) =>
      [...fields.keys()].filter((index) => fields[index] === id),
    )
    this.#properties = properties
    this.#device = device ?? context.node
    this.#context = context
    this.#values = properties.map(() => undefined)
    if (stepSeconds === undefined) return
    const aggregates = properties.map(({ aggregate }) => aggregate)
    this.#resampler = new SecondResampler(aggregates, (timeMs, values) => {
      this.#deliver({ timeMs, values, completeUntilMs: timeMs + 1000 })
    })
  }

  get isStepped(): boolean {
    return this.#resampler !== undefined
  }

  /** Which properties have no value, and why. */
  get problem(): string | undefined {
    if (this.#problems.size === 0) return undefined
    const named = [...this.#problems.values()].slice(0, MAX_LISTED_PROBLEMS).join('; ')
    return `no value for ${this.#problems.size} of ${this.#properties.length} properties: ${named}`
  }

  /** Applies the changes in a server message, and confirms that all other values are unchanged. */
  confirm(changes: readonly Change[]): void {
    const nowMs = this.#context.now()
    const gapMs = nowMs - this.#confirmedMs
    // Negative if the clock was set back.
    if (gapMs > SILENT_MS || gapMs < 0) this.#interrupt(nowMs)
    this.#confirmedMs = nowMs
    // Sort the changes by time, because the message groups them by node.
    for (const change of this.#sortByTime(changes)) {
      this.#resampler?.advance(nowMs - change.ageMs)
      this.#apply(change)
    }
    this.#resampler?.advance(nowMs)
    if (this.isStepped || this.#values.every((value) => value === undefined)) return
    if (changes.length > 0) this.#deliver({ timeMs: nowMs, values: [...this.#values] })
    this.#context.sink.confirm(this.#device)
  }

  markUnavailable(node: number, cause: string): void {
    for (const index of this.#propertyIndexes[node] ?? []) this.#recordProblem(index, cause)
  }

  /** Clears all values after the connection ends. */
  reset(): void {
    this.#interrupt(this.#context.now())
    this.#confirmedMs = -Infinity
    this.#problems.clear()
    for (const index of this.#properties.keys()) this.#set(index, undefined)
  }

  /** Sorts by time, but preserves the order of each node's changes regardless of their timestamps. */
  #sortByTime(changes: readonly Change[]): Change[] {
    const ages = new Map<number, number>()
    const monotonic = changes.map((change) => {
      const ageMs = Math.min(Math.max(0, change.ageMs), ages.get(change.node) ?? Infinity)
      ages.set(change.node, ageMs)
      return { ...change, ageMs }
    })
    return monotonic.sort((one, other) => other.ageMs - one.ageMs)
  }

  #interrupt(nowMs: number): void {
    if (this.#resampler?.hasValues)
      this.#context.sink.skip('unconfirmed', 'the server did not confirm the end of a second')
    this.#resampler?.restart(nowMs)
  }

  #apply({ node, value, badStatus, isOverflow }: Change): void {
    const { sink } = this.#context
    if (isOverflow) sink.skip('queueOverflow', `the server discarded changes of ${this.nodeIds[node] ?? ''}`)
    for (const index of this.#propertyIndexes[node] ?? []) {
      const property = this.#properties[index]
      if (!property) continue
      const number = badStatus === undefined ? readNumber(property, value) : `status is ${badStatus}`
      this.#set(index, typeof number === 'number' ? number : undefined)
      if (typeof number === 'number') this.#problems.delete(index)
      else
        sink.skip(badStatus === undefined ? 'invalidValue' : 'badStatus', this.#recordProblem(index, number))
    }
  }

  #set(index: number, value: number | undefined): void {
    this.#values[index] = value
    this.#resampler?.set(index, value)
  }

  #recordProblem(index: number, cause: string): string {
    const { name = '', field = name } = this.#properties[index] ?? {}
    const problem = `${name} (${field}): ${cause}`
    this.#problems.set(index, problem)
    return problem
  }

  #deliver(reading: Omit<Reading, 'device'>): void {
    this.#context.sink.takeReading({ ...reading, device: this.#device }, this.#confirmedMs)
  }
}

/** Returns the scaled value, or a string that explains why there is none. */
function readNumber(property: Property, value: unknown): number | string {
  const { index } = property
  if (value === undefined) return 'value is empty'
  if (Array.isArray(value) === (index === undefined))
    return index === undefined ? 'value is an array: set index' : 'value is not an array: remove index'
  const element: unknown = index === undefined ? value : (value as unknown[])[index]
  try {
    return toPropertyValue(property, element) ?? `array has no element ${index ?? 0}`
  } catch (error) {
    if (!(error instanceof PayloadError)) throw error
    if (isOutOfRange(Number(element), property)) return 'value is outside validRange'
    return typeof element === 'string'
      ? 'value is a string: map it with values'
      : 'value is not a finite number'
  }
}
