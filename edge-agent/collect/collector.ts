// Turns messages into persisted rows for all sensors of a DeviceProfile. It tolerates failures of the sources, the hub
// and the disk, and counts all lost data.
import { join } from 'node:path'

import type { Logger } from 'pino'

import type { SensorReport } from '#federation/wire/generated/tributary.ts'

import { readBegunSteps, removeBegunSteps } from './begun-steps.ts'
import type { Sensor } from './configuration.ts'
import { findEdits } from './edits.ts'
import { Intake } from './intake.ts'
import type { Trouble } from './problems.ts'
import type { Row, RowListener } from './row.ts'
import type { SensorSink, Source } from './sources/source.ts'
import type { DatabaseSettings } from './store/database.ts'
import type { Written } from './store/messages.ts'
import type { SensorState } from './store/state.ts'
import { Store } from './store/store.ts'

export interface CollectorOptions {
  readonly sensors: readonly Sensor[]
  /** Kubernetes node name. */
  readonly node: string
  /** The DeviceProfile's directory on the node. Must exist. */
  readonly folder: string
  /** Worker entry module that dispatches to EDGE_ROLES. */
  readonly threadEntry: URL
  readonly log: Logger
  /** Called for each new row, up to a second before it is persisted. Not called when late readings revise it. */
  readonly onRow?: (row: Row) => void
}

/** How long StoreReplaced is reported after a corrupt database was replaced. */
const REPLACED_MS = 3_600_000

export class Collector {
  readonly #folder: string
  readonly #sensors: readonly Sensor[]
  readonly #intakes: readonly Intake[]
  readonly #store: Store
  readonly #log: Logger
  readonly #failures = new Map<number, Trouble>()
  readonly #replacedMs = new Map<number, number>()
  readonly #edited = new Set<number>()
  #hasBegunSteps = false

  constructor({ sensors, node, folder, threadEntry, log, onRow }: CollectorOptions) {
    this.#folder = folder
    this.#sensors = sensors
    this.#log = log
    this.#store = new Store(
      threadEntry,
      sensors.map((sensor) => databaseOf(sensor, folder)),
    )
    this.#intakes = sensors.map((sensor, place) => {
      const keep: RowListener = (row, origin) => {
        this.#store.add(place, origin ? { ...row, ...origin } : row)
        if (!origin?.replaces) onRow?.(row)
      }
      return new Intake(sensor, node, keep, this.#store.stateOf(place))
    })
  }

  /** @param sensor index into `sensors` */
  sinkOf(sensor: number): Omit<SensorSink, 'confirm'> {
    const intake = this.#intakes[sensor]
    return {
      take: (message) => intake?.take(message),
      takeReading: (reading, arrivedMs) => intake?.takeReading(reading, arrivedMs),
      skip: (reason, detail) => intake?.skip(reason, detail),
    }
  }

  /** @param sensor index into `sensors` */
  stateOf(sensor: number): SensorState {
    return this.#store.stateOf(sensor)
  }

  /** Whether the last write of the sensor's rows failed. */
  isFailing(sensor: number): boolean {
    return this.#failures.has(sensor)
  }

  /** Closes finished steps and writes pending rows. Call once a second. Rejects only on fatal errors. */
  async write(nowMs: number): Promise<void> {
    for (const intake of this.#intakes) intake.endSteps(nowMs)
    await this.#commit(nowMs, () => true)
    if (this.#hasBegunSteps && this.#failures.size === 0) {
      removeBegunSteps(this.#folder)
      this.#hasBegunSteps = false
    }
  }

  /** Writes pending rows between two `write` calls. Skips failing databases, which only `write` retries. */
  async flush(nowMs: number): Promise<void> {
    await this.#commit(nowMs, (place) => !this.isFailing(place))
  }

  async #commit(nowMs: number, includes: (place: number) => boolean): Promise<void> {
    const written = await this.#store.commit(nowMs, includes)
    for (const [place, { name }] of this.#sensors.entries()) {
      const outcome = written[place]
      if (outcome) this.#note(place, name, { ...outcome, nowMs })
    }
  }

  /** Restores the previous process's state. Call before the first message. */
  resume(nowMs: number): void {
    const steps = readBegunSteps(this.#folder)
    this.#hasBegunSteps = Object.keys(steps).length > 0
    for (const [place, sensor] of this.#sensors.entries()) {
      const edits = findEdits(sensor, this.stateOf(place))
      if (edits.steps || edits.properties.length > 0) {
        this.#edited.add(place)
        this.#log.warn(
          { sensor: sensor.name, ...edits },
          'sensor definition changed but stored rows are not converted; rename the sensor to start without them',
        )
      }
      this.#intakes[place]?.resume(nowMs, steps[sensor.name], edits.properties)
    }
  }

  /** @param sources one per sensor, in the same order */
  report(nowMs: number, sources: readonly Source[]): SensorReport[] {
    return this.#sensors.map(({ name }, place) => {
      const intake = this.#intakes[place]
      const stored = this.#store.counts(place)
      const trouble =
        sources[place]?.trouble ?? this.#failures.get(place) ?? this.#lesserTrouble(place, nowMs)
      return {
        name,
        devices: intake?.devices(nowMs) ?? 0,
        rows: stored.stored,
        refused: intake?.counts.refused ?? 0,
        late: intake?.counts.late ?? 0,
        dropped: (intake?.counts.dropped ?? 0) + stored.dropped,
        skipped: { ...intake?.skipped, ...(stored.dropped > 0 && { bufferFull: stored.dropped }) },
        ...intake?.breaks,
        guessed: {
          ...intake?.guessed,
          ...sources[place]?.guessed,
          ...(this.#edited.has(place) && { editedSensor: 1 }),
        },
        lastReadingUnixMs: intake?.lastReadingMs ?? 0,
        problemReason: trouble?.reason ?? '',
        problemMessage: trouble?.message ?? '',
      }
    })
  }

  async close(): Promise<void> {
    await this.#store.close()
  }

  #note(
    place: number,
    sensor: string,
    { late, isReplaced, failure, nowMs }: Written & { nowMs: number },
  ): void {
    if (late > 0) this.#intakes[place]?.skipLate(late)
    if (isReplaced) {
      this.#log.error({ sensor }, 'database is corrupt; renamed it to .broken and created a new one')
      this.#replacedMs.set(place, nowMs)
    }
    if (failure) {
      const { isFull, message } = failure
      if (!this.#failures.has(place))
        this.#log.error({ sensor, error: message }, 'failed to write rows; buffering them in memory')
      this.#failures.set(place, {
        reason: isFull ? 'DiskFull' : 'StoreFailed',
        message: `rows are buffered in memory: ${message}`,
      })
    } else if (this.#failures.delete(place)) this.#log.info({ sensor }, 'resumed writing rows')
  }

  #lesserTrouble(place: number, nowMs: number): Trouble | undefined {
    if (nowMs - (this.#replacedMs.get(place) ?? -Infinity) < REPLACED_MS)
      return {
        reason: 'StoreReplaced',
        message: 'the database was corrupt: older rows are quarantined on the node',
      }
    return this.#intakes[place]?.trouble(nowMs)
  }
}

/** @param dir the DeviceProfile's directory on the node */
export function fileOf({ name }: Sensor, folder: string): string {
  return join(folder, `${name}.sqlite`)
}

function databaseOf(sensor: Sensor, folder: string): DatabaseSettings {
  return {
    file: fileOf(sensor, folder),
    columns: sensor.properties.map(({ name }) => name),
    isStepped: sensor.stepSeconds !== undefined,
    retentionMs: sensor.retentionSeconds * 1000,
    maximumBytes: sensor.maximumBytes,
  }
}
