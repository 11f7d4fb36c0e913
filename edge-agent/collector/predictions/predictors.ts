// Gives all users of the same sensor and model one predictor, and feeds the predictors with rows.
import { readRecentRows } from '../actuators/recent-rows.ts'
import type { Sensor } from '../configuration.ts'
import type { Row } from '../row.ts'
import { Predictor, type PredictorOptions } from './predictor.ts'
import type { ModelUse } from './settings.ts'

export interface PredictorsOptions extends Pick<PredictorOptions, 'agent' | 'clock' | 'learned'> {
  readonly sensors: readonly Sensor[]
  /** Unix milliseconds. */
  readonly now: () => number
}

/** The number of rows to scan at startup. It is enough to rebuild complete samples immediately. */
const RECENT_ROWS = 100_000
/** Frames only tell when each camera was last seen, and each may cost a read from disk. */
const RECENT_FRAMES = 1_000

export class Predictors {
  readonly #options: PredictorsOptions
  readonly #all = new Map<string, Predictor>()

  constructor(options: PredictorsOptions) {
    this.#options = options
  }

  /** Returns undefined if the sensor does not exist. */
  open(use: ModelUse): Predictor | undefined {
    const { sensors, agent, clock, learned } = this.#options
    const sensor = sensors.find(({ name }) => name === use.sensor)
    if (!sensor) return undefined
    const key = JSON.stringify([use.sensor, use.model, use.input, use.output])
    return this.#all.getOrInsertComputed(key, () => new Predictor({ use, sensor, agent, clock, learned }))
  }

  /** Call once all consumers have subscribed. Reads the sensor databases, which may block for a second. */
  restore(getDatabasePath: (sensor: Sensor) => string): void {
    for (const predictor of this.#all.values()) {
      const { use, sensor } = predictor.options
      const among = sensor.frames ? RECENT_FRAMES : RECENT_ROWS
      const limits = { rows: use.input?.rows ?? 1, among, beforeMs: predictor.memoryMs }
      // A row's timestamp is the start of its sampling interval, but the row's age counts from the interval's end.
      const stepMs = (sensor.stepSeconds ?? 0) * 1000
      for (const row of readRecentRows(getDatabasePath(sensor), sensor, limits))
        predictor.restoreRow(row, this.#options.now() - row.timeMs - stepMs)
    }
  }

  take(row: Row): void {
    for (const predictor of this.#all.values())
      if (predictor.options.sensor.name === row.sensor) predictor.take(row, this.#options.now())
  }

  /** Called when the source confirms that the device's newest row is still valid. */
  confirm(sensor: string, device: string): void {
    for (const predictor of this.#all.values())
      if (predictor.options.sensor.name === sensor) predictor.confirm(device)
  }
}
