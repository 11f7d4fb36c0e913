// Makes rows of readings: one for each, or one for each device and step. A row is made once. What comes when its step is over, or has a
// time that cannot be, makes none.
import { Aggregate, RunningMedian, type Totals } from './aggregates.ts'
import type { Property, Sensor } from './configuration.ts'
import type { Reading } from './reading.ts'
import type { Row } from './row.ts'

/** Of a reading: it counts, it came too late or has a time that cannot be, or there are too many devices. */
type Outcome = 'taken' | 'late' | 'dropped'

interface Step {
  readonly beginMs: number
  readonly aggregates: readonly Aggregate[]
}

interface Device {
  heardMs: number
  readonly medians: readonly (RunningMedian | undefined)[]
  step: Step | undefined
  /** Beginning of the last step that is over. */
  overMs: number
}

/** A step that is not over: what the next process needs to go on with it. */
export interface BegunStep {
  readonly device: string
  readonly beginMs: number
  /** By the name of the property. */
  readonly totals: Readonly<Record<string, Totals>>
}

export const MAXIMUM_DEVICES = 10_000
/** Of a clock that is ahead. */
export const FUTURE_MS = 60_000
/** After its end a step waits so long for what is under way. */
const PATIENCE_MS = 5_000
const HOUR_MS = 3_600_000

export class Devices {
  readonly #sensor: Sensor
  readonly #onRow: (row: Row) => void
  readonly #stepMs: number | undefined
  /** A device that was silent for so long does not count any more. */
  readonly #presentMs: number
  /** The one that was heard last is the last. */
  readonly #devices = new Map<string, Device>()
  #gaps = 0

  constructor(sensor: Sensor, onRow: (row: Row) => void) {
    this.#sensor = sensor
    this.#onRow = onRow
    this.#stepMs = sensor.stepSeconds === undefined ? undefined : sensor.stepSeconds * 1000
    this.#presentMs = Math.max(HOUR_MS, 3 * (this.#stepMs ?? 0))
  }

  /** How often a device went on after steps without a row. */
  get gaps(): number {
    return this.#gaps
  }

  /** @param nowMs by the clock of the node */
  add(reading: Reading, nowMs: number): Outcome {
    const { timeMs } = reading
    const isPossible = timeMs <= nowMs + FUTURE_MS && timeMs >= nowMs - this.#sensor.retentionSeconds * 1000
    if (!isPossible) return 'late'
    const device = this.#heard(reading.device, nowMs)
    if (!device) return 'dropped'
    if (this.#stepMs === undefined) {
      this.#make(reading.device, timeMs, smoothed(device, reading.values))
      return 'taken'
    }
    const step = this.#stepAt(reading, device, nowMs)
    if (!step) return 'late'
    for (const [place, value] of smoothed(device, reading.values).entries()) {
      if (value !== undefined) step.aggregates[place]?.add(value)
    }
    return 'taken'
  }

  /** Makes the rows of steps that nothing is awaited for any more. Call it each second. */
  endSteps(nowMs: number): void {
    const stepMs = this.#stepMs
    if (stepMs === undefined) return
    for (const [name, device] of this.#devices) {
      if (device.step && nowMs >= device.step.beginMs + stepMs + PATIENCE_MS) this.#end(name, device)
    }
  }

  begunSteps(): BegunStep[] {
    const { properties } = this.#sensor
    return [...this.#devices].flatMap(([device, { step }]) => {
      if (!step) return []
      const totals = properties.map(({ name }, place) => [name, step.aggregates[place]?.totals] as const)
      return [{ device, beginMs: step.beginMs, totals: Object.fromEntries(totals) as Record<string, Totals> }]
    })
  }

  /** Goes on with the steps of the process before this one. */
  resume(steps: readonly BegunStep[], nowMs: number): void {
    if (this.#stepMs === undefined) return
    for (const { device, beginMs, totals } of steps) {
      const aggregates = this.#sensor.properties.map(({ name }) => new Aggregate(totals[name]))
      const known = this.#heard(device, nowMs)
      if (known && beginMs % this.#stepMs === 0) known.step = { beginMs, aggregates }
    }
  }

  /** Devices that were heard lately. */
  count(nowMs: number): number {
    return [...this.#devices.values()].filter((device) => this.#isPresent(device, nowMs)).length
  }

  /** Undefined when there is no room for another device. */
  #heard(name: string, nowMs: number): Device | undefined {
    const known = this.#devices.get(name)
    if (!known && this.#devices.size >= MAXIMUM_DEVICES && !this.#forgetOne(nowMs)) return undefined
    const { properties } = this.#sensor
    const device = known ?? {
      heardMs: nowMs,
      medians: properties.map(({ median }) => (median === undefined ? undefined : new RunningMedian(median))),
      step: undefined,
      overMs: -Infinity,
    }
    device.heardMs = nowMs
    this.#devices.delete(name)
    this.#devices.set(name, device)
    return device
  }

  #forgetOne(nowMs: number): boolean {
    const [first] = this.#devices
    if (!first || this.#isPresent(first[1], nowMs)) return false
    this.#end(...first)
    return this.#devices.delete(first[0])
  }

  #isPresent({ heardMs }: Device, nowMs: number): boolean {
    return nowMs - heardMs < this.#presentMs
  }

  /** Undefined when the step of the reading is over. */
  #stepAt({ device: name, timeMs }: Reading, device: Device, nowMs: number): Step | undefined {
    const stepMs = this.#stepMs ?? 1
    const beginMs = Math.floor(timeMs / stepMs) * stepMs
    if ((device.step?.beginMs ?? device.overMs) > nowMs + FUTURE_MS) {
      // The clock of the node was ahead, and is right now. The store keeps the rows that it has.
      this.#end(name, device)
      device.overMs = -Infinity
    }
    if (device.step?.beginMs === beginMs) return device.step
    if (beginMs <= (device.step?.beginMs ?? device.overMs)) return undefined
    this.#end(name, device)
    if (Number.isFinite(device.overMs) && beginMs > device.overMs + stepMs) this.#gaps += 1
    device.step = { beginMs, aggregates: this.#sensor.properties.map(() => new Aggregate()) }
    return device.step
  }

  #end(name: string, device: Device): void {
    const { step } = device
    if (!step) return
    device.step = undefined
    device.overMs = step.beginMs
    const { properties } = this.#sensor
    this.#make(
      name,
      step.beginMs,
      properties.map(({ aggregate }, place) => step.aggregates[place]?.as(aggregate)),
    )
  }

  #make(device: string, timeMs: number, values: readonly (number | undefined)[]): void {
    const { name: sensor, properties } = this.#sensor
    const filled = properties.map((property: Property, place) => values[place] ?? property.default ?? null)
    this.#onRow({ sensor, device, timeMs, values: filled })
  }
}

function smoothed({ medians }: Device, values: Reading['values']): (number | undefined)[] {
  return values.map((value, place) =>
    value === undefined ? undefined : (medians[place]?.add(value) ?? value),
  )
}
