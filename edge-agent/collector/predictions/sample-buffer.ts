// Buffers each device's newest rows and builds the same sample that training would build from stored rows.
import { cutWindows } from '#data-readers/windows/windows.ts'
import { LruMap } from '#util/lru-map.ts'
import type { Sensor } from '../configuration.ts'
import { MAX_CLOCK_SKEW_MS, MAX_DEVICES } from '../intake/row-builder.ts'
import type { Row } from '../row.ts'
import type { ModelUse } from './settings.ts'
import { createCalendar, type Derive } from '#data-readers/time/calendar.ts'

export interface SampleShape {
  readonly rows: number
  readonly maximumGapSeconds?: number | undefined
  /** Indexes of the model's columns in a row's values, or how to derive them from its time. */
  readonly places: readonly (number | Derive)[]
  /** If set, only the first row for each timestamp is kept. */
  readonly isStepped: boolean
}

export interface SampleRow {
  readonly timeMs: number
  /** In the order of the model's columns. */
  readonly values: readonly (number | null)[]
  /** Cameras only. */
  readonly jpeg?: Uint8Array | undefined
}

export interface Sample {
  readonly rows: readonly SampleRow[]
  /** When the newest row was complete, on the monotonic clock. */
  readonly overMs: number
  /** When the newest reading arrived. */
  readonly heardMs: number
  /** The source confirmed the previous row instead of sending a new one. */
  readonly isConfirmation?: boolean
}

/** Memory budget for all devices, measured in stored values. */
const MAX_VALUES = 8_000_000
/** Object overhead per row, in the same unit as MAX_VALUES. */
const ROW_OVERHEAD = 10
/** A device that is silent for this long can be evicted. */
const SILENT_MS = 3_600_000

export type SampleBuilder = Pick<SampleBuffer, 'add' | 'getNewestTime' | 'exceededLimit'>

/** A frame is a sample by itself, so nothing is buffered. */
const FRAME_SAMPLES: SampleBuilder = {
  add: ({ timeMs, values, frame }) => frame && [{ timeMs, values, jpeg: frame.jpeg }],
  getNewestTime: () => undefined,
  exceededLimit: undefined,
}

/** Returns no builder if the model is unknown or needs a column that the sensor lacks. */
export function createSampleBuilder(
  { input }: ModelUse,
  sensor: Sensor,
): { samples?: SampleBuilder; missingColumn?: string } {
  if (!input) return {}
  const names = sensor.properties.map(({ name }) => name)
  const derived = createCalendar(input.calendar)
  const missingColumn = input.columns.find((column) => !names.includes(column) && !derived.has(column))
  if (missingColumn !== undefined) return { missingColumn }
  if (sensor.frames) return { samples: FRAME_SAMPLES }
  const places = input.columns.map((column) => derived.get(column) ?? names.indexOf(column))
  return { samples: new SampleBuffer({ ...input, places, isStepped: sensor.stepSeconds !== undefined }) }
}

export class SampleBuffer {
  readonly #shape: SampleShape
  readonly #maximumDevices: number
  /** Each device's rows in time order. Devices are ordered from least to most recently seen. */
  readonly #devices: LruMap<SampleRow[]>
  #newestMs = -Infinity
  #rejectedMs = -Infinity

  constructor(form: SampleShape) {
    this.#shape = form
    const values = form.rows * (form.places.length + ROW_OVERHEAD)
    this.#maximumDevices = Math.max(1, Math.min(MAX_DEVICES, Math.floor(MAX_VALUES / values)))
    this.#devices = new LruMap(this.#maximumDevices)
  }

  /** The device limit, or undefined if no device was recently rejected for exceeding the limit. */
  get exceededLimit(): number | undefined {
    return this.#newestMs - this.#rejectedMs < SILENT_MS ? this.#maximumDevices : undefined
  }

  getNewestTime(device: string): number | undefined {
    return this.#devices.peek(device)?.at(-1)?.timeMs
  }

  /** Adds a row. Returns the sample, oldest row first, if it is complete and has changed. `nowMs` is Unix time. */
  add({ device, timeMs, values }: Row, nowMs = Infinity): readonly SampleRow[] | undefined {
    const { rows: length, places, isStepped, maximumGapSeconds = Infinity } = this.#shape
    if (!this.#admit(device, timeMs)) return undefined
    const rows = this.#devices.getOrInsertComputed(device, () => [])
    // If the clock was set back, drop the rows that now lie in the future. They would hide every new row.
    while ((rows.at(-1)?.timeMs ?? -Infinity) > nowMs + MAX_CLOCK_SKEW_MS) rows.pop()
    const index = rows.findLastIndex((row) => row.timeMs <= timeMs) + 1
    const isOlderThanAll = index === 0 && rows.length === length
    if (isOlderThanAll || (isStepped && rows[index - 1]?.timeMs === timeMs)) return undefined
    const pick = (place: number | Derive) =>
      typeof place === 'number' ? (values[place] ?? null) : place(timeMs)
    rows.splice(index, 0, { timeMs, values: places.map(pick) })
    if (rows.length > length) rows.shift()
    const times = Float64Array.from(rows, (row) => row.timeMs)
    const form = { rows: length, ahead: 0, maximumGap: maximumGapSeconds * 1000 }
    return cutWindows(times, form).length > 0 ? [...rows] : undefined
  }

  /** Rejects new devices when full. With plain LRU, devices would evict each other before any window is complete. */
  #admit(device: string, timeMs: number): boolean {
    this.#newestMs = timeMs
    if (this.#devices.has(device) || this.#devices.size < this.#maximumDevices) return true
    const [leastRecent] = this.#devices.values()
    if (timeMs - (leastRecent?.at(-1)?.timeMs ?? -Infinity) >= SILENT_MS) return true
    this.#rejectedMs = timeMs
    return false
  }
}
