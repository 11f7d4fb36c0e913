// Builds rows from a file's readings with the collector's aggregates and held values. Unlike a collector, it can also
// fill the steps in which a group has no reading.
import { Aggregate, reduceStep } from '../readings/aggregate.ts'
import { CarriedValues } from '../readings/carry-forward.ts'
import { combinesRows } from '../table/column-rules.ts'
import { UnreadableError } from '../table/errors.ts'
import { withReport } from '../table/report.ts'
import type { Rows } from '../table/table.ts'
import type { Placement } from './placement.ts'
import {
  getStepSeconds,
  type ReadingColumn,
  type ReadingColumns,
  type StepSettings,
} from './reading-columns.ts'
import { checkSize } from './size-limit.ts'

/** Passes each value of a file's row to `add`. NaN is no reading. */
export type Readings = (row: number, add: (column: number, value: number) => void) => void

interface Plan {
  readonly placement: Placement
  readonly columns: ReadingColumns
  readonly readings: Readings
}

const MAX_GENERATED_ROWS = 5_000_000
/** A row's time, group and later indices take as much memory as this many values. */
const ROW_OVERHEAD = 24
const FEWER_ROWS =
  'raise stepSeconds, lower carryForwardSeconds, set fillSteps to false, or check for a wrong date'

export function combineRows(table: Rows, plan: Plan, settings: StepSettings): Rows {
  const { sources, targets, times, groups } = plan.placement
  const builder = new StepBuilder(plan, table.featureColumns.length, settings)
  let time = 0
  const add = (column: number, value: number): void => builder.add(column, value, time)
  for (let target = 0, at = 0; target < times.length; target++) {
    const begin = times[target] as number
    const group = groups[target] as number
    if (group === groups[target - 1]) builder.fill(times[target - 1] as number, begin)
    else builder.startGroup(group)
    for (; targets[at] === target; at++) {
      time = Math.max(begin, table.times?.[sources[at] as number] ?? begin)
      plan.readings(sources[at] as number, add)
    }
    builder.close(begin)
  }
  return builder.finish(table)
}

class StepBuilder {
  readonly #columns: ReadingColumns
  readonly #output: RowStore
  readonly #stepMs: number
  readonly #fills: boolean
  /** After this time without a reading, a count is unknown instead of 0. */
  readonly #silenceMs: number
  /** A collector stores no row for a step that has only bad readings. */
  readonly #dropsEmpty: boolean
  readonly #aggregates: (Aggregate | undefined)[]
  /** The current row, and the row in which each value was read. */
  readonly #values: Float32Array
  readonly #origins: Uint32Array
  #carried: CarriedValues
  #group = 0
  /** Whether a row has been generated since the last reading. */
  #isSilent = false
  #generated = 0
  #dropped = 0
  /** By column. */
  readonly #readings: Float64Array

  constructor({ columns, placement }: Plan, inputs: number, settings: StepSettings) {
    const { all } = columns
    const holds = all.some(
      ({ carryForwardSeconds, aggregate }) => carryForwardSeconds !== undefined || aggregate === 'Count',
    )
    this.#columns = columns
    this.#stepMs = (getStepSeconds(settings) ?? 0) * 1000
    this.#dropsEmpty = combinesRows(settings)
    this.#fills = this.#dropsEmpty && (settings.fillSteps ?? true)
    this.#silenceMs = all.reduce(
      (least, { aggregate, carryForwardSeconds = Infinity }) =>
        aggregate === 'Count' ? Math.min(least, 1000 * carryForwardSeconds) : least,
      Infinity,
    )
    this.#aggregates = all.map(() => undefined)
    this.#values = new Float32Array(all.length)
    this.#origins = new Uint32Array(all.length)
    this.#readings = new Float64Array(all.length)
    this.#carried = new CarriedValues(all)
    this.#output = new RowStore(
      { inputs, labels: all.length - inputs, holds },
      placement.times.length,
      settings.maximumBytes,
    )
  }

  startGroup(group: number): void {
    this.#group = group
    this.#isSilent = false
    this.#carried = new CarriedValues(this.#columns.all)
  }

  add(index: number, reading: number, timeMs: number): void {
    if (Number.isNaN(reading)) return
    const value = this.#columns.convert(index, reading)
    if (Number.isNaN(value)) {
      this.#carried.withdraw({ place: index, timeMs }, Infinity)
      return
    }
    const aggregate = (this.#aggregates[index] ??= new Aggregate())
    if (aggregate.totals.lastMs === timeMs) (this.#columns.all[index] as ReadingColumn).counts.repeated += 1
    aggregate.add(value, timeMs)
    this.#readings[index] = (this.#readings[index] as number) + 1
    this.#isSilent = false
    this.#carried.recordOne(index, { value, timeMs }, Infinity)
  }

  close(beginMs: number): void {
    if (this.#dropsEmpty && !this.#aggregates.some(Boolean)) {
      if (!this.#generate(beginMs)) this.#dropped += 1
      return
    }
    this.#compute(beginMs)
    this.#store(beginMs)
    this.#aggregates.fill(undefined)
  }

  /** Fills the steps between two that have readings. Held values only expire, so it stops at the first unusable step. */
  fill(previousMs: number, nextMs: number): void {
    if (this.#stepMs === 0) return
    const end = Math.round(Math.min(nextMs, previousMs + this.#stepMs + this.#silenceMs) / this.#stepMs)
    let step = Math.round(previousMs / this.#stepMs) + 1
    while (step < end && this.#generate(step * this.#stepMs)) step += 1
  }

  finish(table: Rows): Rows {
    const { groups, ...rows } = this.#output.finish()
    const generated = `${this.#generated} of ${rows.rows} rows are generated where there is no reading; carryForwardSeconds limits them in an outage, and fillSteps: false omits them as a sensor does`
    const notes = [...this.#columns.listNotes(), ...(this.#generated > 0 ? [generated] : [])]
    const readings = this.#readings.reduce((most, count) => Math.max(most, count), 0)
    return withReport(
      { ...table, ...rows, readings, ...(table.groups && { groups }) },
      { notes, skipped: { missingValue: this.#dropped } },
    )
  }

  #generate(beginMs: number): boolean {
    if (!this.#fills) return false
    this.#compute(beginMs)
    const lacks = ({ isRequired }: ReadingColumn, index: number): boolean =>
      isRequired && Number.isNaN(this.#values[index])
    if (this.#values.every(Number.isNaN) || this.#columns.all.some(lacks)) return false
    if (++this.#generated > MAX_GENERATED_ROWS)
      throw new UnreadableError(`more than ${MAX_GENERATED_ROWS} of its steps have no reading; ${FEWER_ROWS}`)
    this.#store(beginMs)
    this.#isSilent = true
    return true
  }

  #compute(beginMs: number): void {
    const { all } = this.#columns
    for (let index = 0; index < all.length; index++) {
      const own = reduceStep((all[index] as ReadingColumn).aggregate, this.#aggregates[index])
      // No later reading has been added yet, so the row needs no end.
      const value = Math.fround(own ?? this.#carried.valueFor(index, beginMs, Number.MAX_VALUE) ?? NaN)
      this.#values[index] = Number.isFinite(value) ? value : NaN
      // The zero counts of one silence are a single observation.
      if (own !== undefined && !this.#isSilent) this.#origins[index] = this.#output.rows
    }
  }

  #store(beginMs: number): void {
    for (const [index, { counts, aggregate }] of this.#columns.all.entries())
      if (
        aggregate !== 'Count' &&
        this.#origins[index] !== this.#output.rows &&
        !Number.isNaN(this.#values[index])
      )
        counts.held += 1
    this.#output.push(beginMs, this.#group, this.#values, this.#origins)
  }
}

interface Shape {
  readonly inputs: number
  readonly labels: number
  readonly holds: boolean
}

class RowStore {
  rows = 0
  readonly #shape: Shape
  readonly #maximumBytes: number
  #times = new Float64Array()
  #groups = new Uint32Array()
  #values = { features: new Float32Array(), labels: new Float32Array() }
  #origins = { features: new Uint32Array(), labels: new Uint32Array() }

  constructor(shape: Shape, capacity: number, maximumBytes: number) {
    this.#shape = shape
    this.#maximumBytes = maximumBytes
    this.#resize(capacity)
  }

  push(time: number, group: number, values: Float32Array, origins: Uint32Array): void {
    const { inputs, labels, holds } = this.#shape
    const row = this.rows++
    if (row === this.#times.length) {
      const capacity = Math.ceil(1.25 * this.rows)
      const describe = (size: string): string => `its generated rows need ${size}; ${FEWER_ROWS}`
      // The values and their origins are copied once more when they become samples.
      checkSize(capacity * (4 * values.length + ROW_OVERHEAD), this.#maximumBytes, describe)
      this.#resize(capacity)
    }
    this.#times[row] = time
    this.#groups[row] = group
    for (let index = 0; index < values.length; index++) {
      const part = index < inputs ? 'features' : 'labels'
      const at = index < inputs ? row * inputs + index : row * labels + index - inputs
      this.#values[part][at] = values[index] as number
      if (holds) this.#origins[part][at] = origins[index] as number
    }
  }

  finish() {
    this.#resize(this.rows)
    const origins = this.#shape.holds && { origins: this.#origins }
    return { rows: this.rows, times: this.#times, groups: this.#groups, ...this.#values, ...origins }
  }

  #resize(rows: number): void {
    const { inputs, labels, holds } = this.#shape
    const resize = ({ buffer }: { buffer: ArrayBuffer }, words: number) => buffer.transfer(4 * words * rows)
    this.#times = new Float64Array(resize(this.#times, 2))
    this.#groups = new Uint32Array(resize(this.#groups, 1))
    for (const [part, width] of [
      ['features', inputs],
      ['labels', labels],
    ] as const) {
      this.#values[part] = new Float32Array(resize(this.#values[part], width))
      if (holds) this.#origins[part] = new Uint32Array(resize(this.#origins[part], width))
    }
  }
}
