// Turns messages into persisted rows for all sensors of a DeviceProfile. It tolerates failures of the sources, the hub
// and the disk, and counts all lost data.
import { join } from 'node:path'

import type { Logger } from 'pino'

import type { SensorReport } from '#federation/wire/generated/tributary.ts'

import { readLegacySteps, removeLegacySteps } from './intake/legacy-steps.ts'
import type { Sensor } from './configuration.ts'
import { findEdits } from './intake/sensor-edits.ts'
import { FrameIntake } from './frames/frame-intake.ts'
import { getFrameLimit } from './frames/settings.ts'
import { Intake, type SensorIntake } from './intake/intake.ts'
import type { Problem } from './problems.ts'
import type { Row, RowListener } from './row.ts'
import type { SensorSink, Source } from './sources/source.ts'
import type { DatabaseSettings } from './store/database.ts'
import type { WriteResult } from './store/messages.ts'
import type { SensorState } from './store/state.ts'
import { Store } from './store/store.ts'

export interface CollectorOptions {
  readonly sensors: readonly Sensor[]
  readonly node: string
  /** The DeviceProfile's directory on the node. Must exist. */
  readonly folder: string
  /** Worker entry module that dispatches to EDGE_ROLES. */
  readonly threadEntry: URL
  readonly log: Logger
  /** Called for each new row, up to a second before it is stored. Not called when a late reading revises a row. */
  readonly onRow?: (row: Row) => void
}

/** How long StoreReplaced is reported after a corrupt database was replaced. */
const REPLACED_MS = 3_600_000

export class Collector {
  readonly #dir: string
  readonly #sensors: readonly Sensor[]
  readonly #intakes: readonly SensorIntake[]
  readonly #store: Store
  readonly #log: Logger
  readonly #failures = new Map<number, Problem>()
  readonly #replacedMs = new Map<number, number>()
  readonly #edited = new Set<number>()
  #hasLegacySteps = false

  constructor({ sensors, node, folder: dir, threadEntry, log, onRow }: CollectorOptions) {
    this.#dir = dir
    this.#sensors = sensors
    this.#log = log
    this.#store = new Store(
      threadEntry,
      sensors.map((sensor) => toDatabaseSettings(sensor, dir)),
    )
    this.#intakes = sensors.map((sensor, index) => {
      if (sensor.frames) {
        const store = (row: Row) => {
          this.#store.add(index, row)
        }
        return new FrameIntake(sensor, node, { store, act: (row) => onRow?.(row) })
      }
      const storeRow: RowListener = (row, origin) => {
        this.#store.add(index, origin ? { ...row, ...origin } : row)
        if (!origin?.replaces) onRow?.(row)
      }
      return new Intake(sensor, node, storeRow, this.#store.getState(index))
    })
  }

  /** @param sensor index into `sensors` */
  createSink(sensor: number): Omit<SensorSink, 'confirm'> {
    const intake = this.#intakes[sensor]
    return {
      take: (message) => intake?.take(message),
      takeReading: (reading, arrivedMs) => intake?.takeReading?.(reading, arrivedMs),
      skip: (reason, detail) => intake?.skip(reason, detail),
    }
  }

  getState(sensor: number): SensorState {
    return this.#store.getState(sensor)
  }

  isFailing(sensor: number): boolean {
    return this.#failures.has(sensor)
  }

  /** Closes finished steps and writes pending rows. Call once a second. Rejects only on fatal errors. */
  async write(nowMs: number): Promise<void> {
    for (const intake of this.#intakes) intake.closeDueSteps(nowMs)
    await this.#commit(nowMs, () => true)
    if (this.#hasLegacySteps && this.#failures.size === 0) {
      removeLegacySteps(this.#dir)
      this.#hasLegacySteps = false
    }
  }

  /** Writes pending rows between two `write` calls. Skips failing databases; only `write` retries them. */
  async flush(nowMs: number): Promise<void> {
    await this.#commit(nowMs, (index) => !this.isFailing(index))
  }

  async #commit(nowMs: number, includes: (index: number) => boolean): Promise<void> {
    const written = await this.#store.commit(nowMs, includes)
    for (const [index, { name }] of this.#sensors.entries()) {
      const outcome = written[index]
      if (outcome) this.#recordResult(index, name, { ...outcome, nowMs })
    }
  }

  /** Restores the previous process's state. Call before the first message. */
  resume(nowMs: number): void {
    const steps = readLegacySteps(this.#dir)
    this.#hasLegacySteps = Object.keys(steps).length > 0
    for (const [index, sensor] of this.#sensors.entries()) {
      const edits = findEdits(sensor, this.getState(index))
      if (edits.steps || edits.properties.length > 0) {
        this.#edited.add(index)
        this.#log.warn(
          { sensor: sensor.name, ...edits },
          'sensor definition changed, but stored rows are not converted; to start empty, give the sensor a new name',
        )
      }
      this.#intakes[index]?.resume?.(nowMs, steps[sensor.name], edits.properties)
    }
  }

  /** @param sources one per sensor, in the same order */
  report(nowMs: number, sources: readonly Source[]): SensorReport[] {
    return this.#sensors.map(({ name }, index) => {
      const intake = this.#intakes[index]
      const stored = this.#store.counts(index)
      const problem =
        sources[index]?.problem ?? this.#failures.get(index) ?? this.#getMinorProblem(index, nowMs)
      return {
        name,
        devices: intake?.countDevices(nowMs) ?? 0,
        rows: stored.stored,
        refused: intake?.counts.refused ?? 0,
        late: intake?.counts.late ?? 0,
        dropped: (intake?.counts.dropped ?? 0) + stored.dropped,
        skipped: { ...intake?.skipped, ...(stored.dropped > 0 && { bufferFull: stored.dropped }) },
        ...intake?.breaks,
        guessed: {
          ...intake?.guessed,
          ...sources[index]?.guessed,
          ...(this.#edited.has(index) && { editedSensor: 1 }),
        },
        lastReadingUnixMs: intake?.lastReadingMs ?? 0,
        problemReason: problem?.reason ?? '',
        problemMessage: problem?.message ?? '',
      }
    })
  }

  async close(): Promise<void> {
    await this.#store.close()
  }

  #recordResult(
    index: number,
    sensor: string,
    { late, isReplaced, failure, nowMs }: WriteResult & { nowMs: number },
  ): void {
    if (late > 0) this.#intakes[index]?.skipLate?.(late)
    if (isReplaced) {
      this.#log.error({ sensor }, 'database is corrupt; renamed it to .broken and created a new one')
      this.#replacedMs.set(index, nowMs)
    }
    if (failure) {
      const { isFull, message } = failure
      if (!this.#failures.has(index))
        this.#log.error({ sensor, error: message }, 'failed to write rows; buffering them in memory')
      this.#failures.set(index, {
        reason: isFull ? 'DiskFull' : 'StoreFailed',
        message: `rows are buffered in memory: ${message}`,
      })
    } else if (this.#failures.delete(index)) this.#log.info({ sensor }, 'resumed writing rows')
  }

  #getMinorProblem(index: number, nowMs: number): Problem | undefined {
    if (nowMs - (this.#replacedMs.get(index) ?? -Infinity) < REPLACED_MS)
      return {
        reason: 'StoreReplaced',
        message: 'the database was corrupt: older rows are quarantined on the node',
      }
    return this.#intakes[index]?.getProblem(nowMs)
  }
}

export function getDatabasePath({ name, frames }: Sensor, dir: string): string {
  return join(dir, frames ? `${name}.frames-v1.sqlite` : `${name}.sqlite`)
}

function toDatabaseSettings(sensor: Sensor, dir: string): DatabaseSettings {
  return {
    file: getDatabasePath(sensor, dir),
    columns: sensor.properties.map(({ name }) => name),
    isStepped: sensor.stepSeconds !== undefined,
    retentionMs: sensor.retentionSeconds * 1000,
    maximumBytes: sensor.maximumBytes,
    ...(sensor.frames && { maxFrameBytes: getFrameLimit(sensor.maximumBytes) }),
  }
}
