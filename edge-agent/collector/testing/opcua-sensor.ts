// An OPC UA sensor's settings, and a sink that records what the sensor delivers.
import type { Sensor } from '../configuration.ts'
import type { Reading } from '../payloads/read.ts'
import type { SensorSink } from '../sources/source.ts'
import { makeSensor } from './sensors.ts'

/** @param properties named v0, v1 and so on by default */
export function makeOpcUaSensor(properties: readonly object[], more: object = {}): Sensor {
  return makeSensor({
    mqtt: undefined,
    opcua: { address: 'opc.tcp://127.0.0.1', security: 'None' },
    properties: properties.map((property, place) => ({ name: `v${place}`, ...property })),
    ...more,
  })
}

export class RecordingSink implements SensorSink {
  readonly readings: Reading[] = []
  /** Skip reasons. */
  readonly skipped: string[] = []
  confirmations = 0

  get newest(): Reading['values'] | undefined {
    return this.readings.at(-1)?.values
  }

  take(): void {
    throw new Error('an OPC UA sensor delivers decoded readings')
  }

  takeReading(reading: Reading): void {
    this.readings.push(reading)
  }

  skip(reason: string): void {
    this.skipped.push(reason)
  }

  confirm(): void {
    this.confirmations += 1
  }
}
