// spec.microcontrollers of a DeviceProfile: the models that its nodes offer to devices for download.
import * as z from 'zod'
import { ObjectName } from '../common/kubernetes.ts'
import { patternString, rule, validations } from '../common/rules.ts'
import { MqttAnnouncement } from './mqtt.ts'

/** Collectors do not run as root. */
const Port = z.int().min(1024).max(65_535).optional()

const OfferedModel = z.object({
  name: ObjectName.describe(
    'EdgeModel in the same namespace, with a .tflite source. The nodes must serve it, and the chart value agent.tfliteDownloads must list it.',
  ),
  mqtt: MqttAnnouncement,
})

export const Microcontrollers = z
  .object({
    models: z
      .array(OfferedModel)
      .min(1)
      .max(4)
      .meta({
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['name'],
        ...validations(
          rule(
            'self.all(a, self.exists_one(b, b.mqtt.address == a.mqtt.address && b.mqtt.topic == a.mqtt.topic))',
            'each model needs its own topic: a topic retains only one message',
          ),
        ),
      })
      .describe('Models to offer. Each node offers the version that it serves.'),
    coapPort: Port.describe('UDP port on each node for CoAP block transfer, usually 5683.'),
    httpPort: Port.describe('TCP port on each node for HTTP range requests.'),
    address: patternString(
      /^([0-9]{1,3}([.][0-9]{1,3}){3}|[0-9a-fA-F]*:[0-9a-fA-F:.]+)$/,
      45,
      'an IPv4 or IPv6 address',
    )
      .optional()
      .describe(
        'The address on which each node offers downloads, and which it announces to devices. Use it if each node has a separate network for its devices, and all nodes have the same address there, such as 192.168.4.1. Requires the chart value collector.hostNetwork. If unset, each node announces its node address, and HTTP listens on all interfaces.',
      ),
  })
  .meta(validations(rule('has(self.coapPort) || has(self.httpPort)', 'set coapPort, httpPort or both')))
  .describe(
    'Lets devices download the .tflite files of models from their node. Downloads are neither authenticated nor encrypted, so devices must verify the signature.',
  )
