// Sensors as the operator writes them, from the few fields that a test is about.
import { CollectionConfiguration, type Sensor } from '../configuration.ts'

export function sensorOf(fields: object): Sensor {
  const common = {
    name: 'segments',
    mqtt: { address: 'mqtt://127.0.0.1', topic: 'traffic/{device}/minute' },
    properties: [{ name: 'speed' }],
    retentionSeconds: 2_592_000,
    maximumBytes: 2 ** 30,
  }
  const { sensors } = CollectionConfiguration.parse({ sensors: [{ ...common, ...fields }] })
  return sensors[0] as Sensor
}
