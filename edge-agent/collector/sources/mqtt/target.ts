// Actuator target that publishes to an MQTT broker.
import type { EchoFilter } from '../../actuators/echo-filter.ts'
import type { Actuator } from '../../actuators/settings.ts'
import type { Target } from '../../actuators/target.ts'
import type { MqttConnections } from './mqtt.ts'
import type { MqttSettings } from './settings.ts'

export function createMqttTarget(
  { mqtt }: Actuator & { readonly mqtt: MqttSettings },
  node: string,
  { brokers, echoes }: { readonly brokers: MqttConnections; readonly echoes: EchoFilter },
): Target {
  const broker = brokers.getPublisher(mqtt)
  const levels = mqtt.topic.split('/')
  return {
    get connection() {
      return broker.connection
    },
    get problem() {
      return broker.problem
    },
    send: async (device, payload, expirySeconds) => {
      const names = new Map([
        ['{device}', device],
        ['{node}', node],
      ])
      const topic = levels.map((level) => names.get(level) ?? level).join('/')
      echoes.expect(mqtt.address, topic, payload)
      await broker.publish(topic, payload, expirySeconds === undefined ? {} : { expirySeconds })
    },
  }
}
