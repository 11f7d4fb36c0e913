// The MQTT connection of a sensor or an actuator.
import * as z from 'zod'
import { HOST, SecretRef } from './connections.ts'
import { patternString, rule, seconds, validations } from '../common/rules.ts'

const MqttAddress = patternString(
  new RegExp(`^(mqtts?://${HOST}(:[0-9]{1,5})?|wss?://${HOST}(:[0-9]{1,5})?(/[-A-Za-z0-9._~%/]*)?)$`),
  300,
  'mqtts://HOST:PORT, or mqtt://HOST:PORT without TLS; for WebSockets wss://HOST:PORT/PATH or ws://HOST:PORT/PATH',
).describe('Address of the broker. Default ports: 8883 for mqtts, 1883 for mqtt, 443 for wss and 80 for ws.')

const ClientId = patternString(
  /^([-A-Za-z0-9_.:@/]|[{]node[}])+$/,
  128,
  'letters, digits, - _ . : @ / and {node}',
)
  .optional()
  .describe(
    'MQTT client ID. {node} expands to the node name. A broker allows one connection per ID, so each sensor on each node needs its own ID. Actuators can share an ID. If unset, the ID is derived from the node, the DeviceProfile and the connection.',
  )

/** CEL check that a placeholder occurs at most once and fills a whole topic level. */
const placeholderCheck = (word: string): string =>
  `self.topic.split('/').filter(level, level.contains('{${word}}')).size() <= 1 && self.topic.split('/').all(level, !level.contains('{${word}}') || level == '{${word}}')`

const placeholderRules = (...words: string[]) =>
  words.map((word) =>
    rule(
      placeholderCheck(word),
      `{${word}} must be one whole level of the topic, such as plant/{${word}}/values`,
      {
        fieldPath: '.topic',
        value: 'self.topic',
      },
    ),
  )

const Topic = z.string().min(1).max(256)

export const MqttSource = z
  .object({
    address: MqttAddress,
    topic: Topic.describe(
      "Topic filter, in which + and # are wildcards. With plant/{device}/{property}, a single value on plant/pump1/temp is the property temp of the device pump1. If the messages are JPEG images, a level written as {label} gives the image's class. {node} expands to the node's name, so that nodes that share a broker each get their own devices. The prefix $share/GROUP/ creates a shared subscription.",
    ),
    clientId: ClientId,
    sessionExpirySeconds: seconds(0, 2_592_000)
      .optional()
      .describe(
        'How long the broker queues QoS 1 messages while the collector is disconnected. The default is 3600, or 0 if the broker rejects persistent sessions. With 0, the collector uses a clean session and QoS 0. An MQTT 3.1.1 broker uses its own expiry time instead.',
      ),
    secretRef: SecretRef,
  })
  .meta(
    validations(
      ...placeholderRules('device', 'property', 'node'),
      rule(
        "self.topic.split('/').all(level, level == '+' || !level.contains('+'))",
        '+ must be a whole level, such as plant/+/values',
        { fieldPath: '.topic', value: 'self.topic' },
      ),
      rule(
        "!self.topic.contains('#') || (self.topic.indexOf('#') == size(self.topic) - 1 && (size(self.topic) == 1 || self.topic.endsWith('/#')))",
        '# must be the whole last level, such as plant/#',
        { fieldPath: '.topic', value: 'self.topic' },
      ),
    ),
  )
  .describe(
    'Subscribes to an MQTT 5 or 3.1.1 broker. Supports JSON, single values, SenML, Influx line protocol, Sparkplug B and JPEG.',
  )

export const MqttTarget = z
  .object({
    address: MqttAddress,
    topic: Topic.regex(/^[^+#]+$/, 'must be a topic without + and #')
      .meta(
        validations(rule("!self.contains('+') && !self.contains('#')", 'must be a topic without + and #')),
      )
      .describe('Topic to publish to. {device} and {node} expand to the device and node names.'),
    clientId: ClientId,
    secretRef: SecretRef,
  })
  .meta(
    validations(
      ...placeholderRules('device', 'node'),
      rule(
        "!self.topic.contains('{property}')",
        '{property} is for sensors and cannot be used in an actuator topic',
        {
          fieldPath: '.topic',
          value: 'self.topic',
        },
      ),
    ),
  )
  .describe('Publishes to an MQTT topic.')

export const MqttAnnouncement = z
  .object({
    address: MqttAddress,
    topic: patternString(
      /^([^+#{}]|[{]node[}])+$/,
      256,
      'a topic without +, # and placeholders other than {node}',
    ).describe(
      'Topic of the retained message. {node} expands to the node name. If nodes share a broker, the topic must contain {node}.',
    ),
    clientId: ClientId,
    secretRef: SecretRef,
  })
  .describe('Where the version, size and digest are announced. The broker must allow retained messages.')
