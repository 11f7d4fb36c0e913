// Runs a DeviceProfile's actuators. Each one commands the devices by the predictions of its model.
import { existsSync } from 'node:fs'

import type { Logger } from 'pino'

import type { ActuatorReport } from '#federation/wire/generated/tributary.ts'

import type { CollectionConfiguration, Sensor } from '../configuration.ts'
import type { Actuator } from './settings.ts'
import { getFixedDevice } from '../payloads/read.ts'
import type { Predictors } from '../predictions/predictors.ts'
import { ActuatorLoop, type LoopOptions } from './control-loop.ts'
import { DeviceList } from './device-list.ts'
import type { Target } from './target.ts'

export interface ActuatorsOptions extends Pick<LoopOptions, 'isStopped'> {
  readonly configuration: CollectionConfiguration
  readonly node: string
  readonly predictors: Predictors
  readonly createTarget: (actuator: Actuator) => Target
  /** The DeviceProfile's directory on the node. */
  readonly readingsFolder: string
  readonly getDatabasePath: (sensor: Sensor) => string
  readonly log: Logger
}

interface RunningActuator {
  readonly name: string
  readonly loop: ActuatorLoop
  /** Set only if the actuator has a fail-safe. */
  readonly roster: DeviceList | undefined
}

export class Actuators {
  readonly #loops: readonly RunningActuator[]

  constructor(options: ActuatorsOptions) {
    const { configuration, createTarget, predictors, isStopped } = options
    this.#loops = configuration.actuators.flatMap((actuator) => {
      const predictor = predictors.open(actuator)
      if (!predictor) return []
      const { sensor } = predictor.options
      const roster = actuator.failSafe && new DeviceList(options.readingsFolder, actuator.name, options.log)
      const known = roster?.restored ?? []
      const isRestart = known.length > 0 || existsSync(options.getDatabasePath(sensor))
      const loop = new ActuatorLoop({
        actuator,
        predictor,
        target: createTarget(actuator),
        isRestart,
        isStopped,
      })
      const device = getFixedDevice(sensor, options.node)
      if (device !== undefined) loop.register(device)
      for (const name of known) loop.register(name)
      return [{ name: actuator.name, loop, roster }]
    })
  }

  find(name: string): ActuatorLoop | undefined {
    return this.#loops.find((each) => each.name === name)?.loop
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
