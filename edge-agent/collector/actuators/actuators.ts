// Runs a DeviceProfile's actuators. Each one asks the node's agent for predictions and commands the devices.
import { existsSync } from 'node:fs'
import { join } from 'node:path'

import type { Logger } from 'pino'

import type { ActuatorReport } from '#federation/wire/generated/tributary.ts'

import type { CollectionConfiguration, Sensor } from '../configuration.ts'
import type { Actuator } from './settings.ts'
import { getFixedDevice } from '../payloads/read.ts'
import type { Row } from '../row.ts'
import { ActuatorLoop } from './control-loop.ts'
import { AgentClient } from './agent-client.ts'
import { readRecentRows } from './recent-rows.ts'
import { DeviceList } from './device-list.ts'
import type { Target } from './target.ts'

export interface ActuatorsOptions {
  readonly configuration: CollectionConfiguration
  readonly node: string
  /** Address of the node's agent, such as http://192.0.2.7:8000 */
  readonly agent: string
  /** Contains one directory per mounted Secret. */
  readonly secretsFolder: string
  readonly createTarget: (actuator: Actuator) => Target
  /** The DeviceProfile's directory on the node. */
  readonly readingsFolder: string
  readonly getDatabasePath: (sensor: Sensor) => string
  readonly log: Logger
  /** Unix milliseconds. */
  readonly now: () => number
  readonly signal: AbortSignal
}

/** The number of rows to scan at startup. It is enough to rebuild complete samples immediately. */
const RECENT_ROWS = 100_000
/** Frames only tell when each camera was last seen, and each may cost a read from disk. */
const RECENT_FRAMES = 1_000

interface RunningActuator {
  readonly sensor: string
  readonly loop: ActuatorLoop
  /** Set only if the actuator has a fail-safe. */
  readonly roster: DeviceList | undefined
}

export class Actuators {
  readonly #loops: readonly RunningActuator[]
  readonly #now: () => number

  /** Restores recent rows from the sensor databases, which may block for a second. */
  constructor(options: ActuatorsOptions) {
    const { configuration, createTarget, signal } = options
    const protection = configuration.agent && {
      folder: join(options.secretsFolder, configuration.agent.secret),
      tls: configuration.agent.tls,
    }
    const agent = new AgentClient(options.agent, signal, protection)
    this.#now = options.now
    this.#loops = configuration.actuators.flatMap((actuator) => {
      const sensor = configuration.sensors.find(({ name }) => name === actuator.sensor)
      if (!sensor) return []
      const clock = () => performance.now()
      const roster = actuator.failSafe && new DeviceList(options.readingsFolder, actuator.name, options.log)
      const known = roster?.restored ?? []
      const isRestart = known.length > 0 || existsSync(options.getDatabasePath(sensor))
      const loop = new ActuatorLoop({
        actuator,
        sensor,
        agent,
        target: createTarget(actuator),
        clock,
        isRestart,
      })
      const device = getFixedDevice(sensor, options.node)
      if (device !== undefined) loop.register(device)
      for (const name of known) loop.register(name)
      restoreRecentRows(loop, actuator, sensor, options)
      return [{ sensor: sensor.name, loop, roster }]
    })
  }

  take(row: Row): void {
    for (const { sensor, loop } of this.#loops) if (sensor === row.sensor) loop.take(row, this.#now())
  }

  /** Called when the source confirms that the device's newest row is still valid. */
  confirm(name: string, device: string): void {
    for (const { sensor, loop } of this.#loops) if (sensor === name) loop.confirm(device)
  }

  report(): ActuatorReport[] {
    return this.#loops.map(({ loop }) => loop.report())
  }

  /** Sends any fail-safe commands that are due and retries unsent commands. Call several times a second. */
  tick(): void {
    for (const { loop, roster } of this.#loops) {
      loop.tick()
      roster?.update(() => loop.activeDevices)
    }
  }
}

function restoreRecentRows(
  loop: ActuatorLoop,
  { input, failSafe }: Actuator,
  sensor: Sensor,
  { getDatabasePath, now }: ActuatorsOptions,
): void {
  const beforeMs = (failSafe?.afterSeconds ?? 0) * 1000
  const limits = { rows: input?.rows ?? 1, among: sensor.frames ? RECENT_FRAMES : RECENT_ROWS, beforeMs }
  // A row's timestamp is the start of its sampling interval, but the row's age counts from the interval's end.
  const stepMs = (sensor.stepSeconds ?? 0) * 1000
  // Without `stepSeconds`, an OPC UA sensor stores only changes, so an old row may still have been valid.
  const isOnChange = sensor.opcua !== undefined && sensor.stepSeconds === undefined
  for (const row of readRecentRows(getDatabasePath(sensor), sensor, limits))
    loop.restoreRow(row, isOnChange ? 0 : now() - row.timeMs - stepMs)
}
