// Opens the source of a sensor that reads from an OPC UA server.
import type { Sensor } from '../../configuration.ts'
import type { OpcUaConnections } from './opcua.ts'
import type { OpcUaSettings } from './settings.ts'
import { SensorValues, type ValuesContext } from './values.ts'
import type { Source } from '../source.ts'

interface Context extends ValuesContext {
  readonly servers: OpcUaConnections
}

export function watchSensor(sensor: Sensor, server: OpcUaSettings, context: Context): Source {
  return context.servers.watch(server, new SensorValues(sensor, context))
}
