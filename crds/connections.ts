// How a DeviceProfile says where sensors and actuators are: an MQTT broker, or a PLC that speaks OPC UA.
import { z } from 'zod'
import { ObjectName } from './kubernetes.ts'
import { matching, rule, validations } from './rules.ts'

/** A name, an IPv4 address, or an IPv6 address in brackets, and a port. */
const HOST = String.raw`([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])`

const SecretRef = z
  .object({ name: ObjectName.describe('Name of the Secret.') })
  .describe(
    "A Secret in the DeviceProfile's namespace with username and password, ca.crt, or for MQTT tls.crt and tls.key, whichever are needed. Only the collectors get it.",
  )
  .optional()

const MqttAddress = matching(
  new RegExp(`^mqtts?://${HOST}(:[0-9]{1,5})?$`),
  300,
  'mqtts://HOST:PORT, or mqtt://HOST:PORT without TLS',
).describe('Address of the broker. Without a port: 8883, or 1883 without TLS.')

/** A level is all of what stands between two slashes. */
const once = (word: string): string =>
  `self.topic.split('/').filter(level, level.contains('{${word}}')).size() <= 1 && self.topic.split('/').all(level, !level.contains('{${word}}') || level == '{${word}}')`

const placeholderRules = (...words: string[]) =>
  words.map((word) =>
    rule(once(word), `{${word}} must be one whole level of the topic, such as plant/{${word}}/values`, {
      fieldPath: '.topic',
      value: 'self.topic',
    }),
  )

const Topic = z.string().min(1).max(256)

export const MqttSource = z
  .object({
    address: MqttAddress,
    topic: Topic.describe(
      'What is subscribed to; + and # stand for any levels. {device} is the level that names the device, {property} the one that names the only value of a message, {node} the name of the node: with one broker for all nodes it gives each node its own devices.',
    ),
    secretRef: SecretRef,
  })
  .meta(
    validations(
      ...placeholderRules('device', 'property', 'node'),
      rule(
        "self.topic.split('/').all(level, level == '+' || !level.contains('+'))",
        '+ stands for a whole level, such as plant/+/values',
        { fieldPath: '.topic', value: 'self.topic' },
      ),
      rule(
        "!self.topic.contains('#') || (self.topic.indexOf('#') == size(self.topic) - 1 && (size(self.topic) == 1 || self.topic.endsWith('/#')))",
        '# stands for all further levels, at the end, such as plant/#',
        { fieldPath: '.topic', value: 'self.topic' },
      ),
    ),
  )
  .describe('Messages of an MQTT broker, version 5 or 3.1.1: JSON objects, or single values.')

export const MqttTarget = z
  .object({
    address: MqttAddress,
    topic: Topic.regex(/^[^+#]+$/, 'must be a topic without + and #')
      .meta(
        validations(rule("!self.contains('+') && !self.contains('#')", 'must be a topic without + and #')),
      )
      .describe('Where messages go. {device} becomes the name of the device, {node} that of the node.'),
    secretRef: SecretRef,
  })
  .meta(
    validations(
      ...placeholderRules('device', 'node'),
      rule(
        "!self.topic.contains('{property}')",
        '{property} is for sensors: a message to a device is about no property',
        {
          fieldPath: '.topic',
          value: 'self.topic',
        },
      ),
    ),
  )
  .describe('A topic of an MQTT broker.')

const opcUa = {
  address: matching(
    new RegExp(`^opc[.]tcp://${HOST}(:[0-9]{1,5})?(/[^ ]*)?$`),
    300,
    'opc.tcp://HOST:PORT/PATH',
  ).describe('Address of the server. Without a port: 4840.'),
  security: z
    .enum(['SignAndEncrypt', 'None'])
    .default('SignAndEncrypt')
    .describe('SignAndEncrypt: Basic256Sha256. None: anyone on the way can read and change what is sent.'),
  secretRef: SecretRef,
}

export const OpcUaSource = z
  .object(opcUa)
  .describe(
    'A PLC or another OPC UA server; the field of each property is the id of a node there, such as ns=2;s=Speed.',
  )

export const OpcUaTarget = z
  .object({
    ...opcUa,
    nodeId: matching(/^(ns=[0-9]{1,5};)?[isgb]=.+$/, 256, 'the id of a node, such as ns=2;s=Speed').describe(
      'Node that is written, such as ns=2;s=Valve. The payload becomes a value of its type.',
    ),
  })
  .describe('A node of a PLC or another OPC UA server.')

/** Of a sensor or an actuator. */
export const oneConnection = rule('has(self.mqtt) != has(self.opcua)', 'needs exactly one of mqtt and opcua')
