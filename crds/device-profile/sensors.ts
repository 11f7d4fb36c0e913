// spec.sensors of a DeviceProfile: the messages that nodes collect, and how they become rows.
import * as z from 'zod'
import { CameraSource, Frames } from './camera.ts'
import { TimeZone } from './data-time.ts'
import { MqttSource } from './mqtt.ts'
import { OpcUaSource } from './opcua.ts'
import { patternString, required, rule, seconds, validations, ORDERED_RANGE } from '../common/rules.ts'
import { Aggregate, BAD_READING_FIELDS, READING_RULES } from './reading-rules.ts'

/** Name of a sensor or actuator; also used in file, volume and metric names. */
export const ShortName = patternString(
  /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/,
  63,
  'a name of at most 63 lower-case letters, digits and -',
)

/** Avoids \p{Cc}, because the offline validator (`tributary run`) does not support it. */
// eslint-disable-next-line no-control-regex -- the pattern exists to reject control characters
const WITHOUT_QUOTES = /^[^"\x00-\x1f\x7f]+$/

const FieldPath = z.string().min(1).max(256)
const Value = z.number().min(-1e15).max(1e15)

/** A list, not a map: kubectl would silently turn the unquoted keys ON and OFF into "true" and "false". */
const TextValue = z.object({
  text: z
    .string()
    .min(1)
    .max(128)
    .describe('The string, with exact case. Quote ON, OFF, yes and no in YAML.'),
  value: Value.describe('The number it maps to.'),
})

const Property = z
  .object({
    name: patternString(WITHOUT_QUOTES, 63, 'a name without quotes or control characters').describe(
      'Column name that EdgeModels refer to.',
    ),
    field: FieldPath.optional().describe(
      "Where the value is. For JSON, give a path such as payload.speed, values.0 or readings[name=speed].value. For SenML and Sparkplug B, give the name of the record or metric. For OPC UA, give the node ID. Defaults to the property's `name`.",
    ),
    index: z.int().min(0).max(1_000_000).optional().describe('OPC UA only: array index, from 0.'),
    values: z
      .array(TextValue)
      .min(1)
      .max(64)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['text'] })
      .describe(
        'Maps strings such as heat and cool to numbers, before `scale` applies. The words on, off, true, false, yes and no need no entry.',
      ),
    scale: Value.default(1).describe('Factor applied to the value.'),
    offset: Value.default(0).describe('Added after scaling.'),
    minimum: Value.optional().describe('Lower values are clamped to this.'),
    maximum: Value.optional().describe('Higher values are clamped to this.'),
    default: Value.optional().describe(
      'The value to store if a row gets no reading of this property. If unset, the value is missing.',
    ),
    carryForwardSeconds: seconds(1, 31_536_000)
      .optional()
      .describe(
        "How long the last value is reused, for a value that is sent only when it changes. A row without the value gets the device's last value, if that is at most this many seconds old. A reused value takes precedence over the property's `default`.",
      ),
    median: z
      .int()
      .min(3)
      .max(15)
      .optional()
      .describe('Window size of a median filter that removes single outliers. Must be odd.'),
    aggregate: Aggregate.default('Mean').describe('How values within one stepSeconds interval are combined.'),
    ...BAD_READING_FIELDS,
  })
  .meta(
    validations(
      ...READING_RULES,
      ...['default', 'carryForwardSeconds'].map((field) =>
        rule(
          `self.aggregate != 'Count' || !has(self.${field})`,
          'cannot be used with Count, which is 0 without readings: remove it',
          { fieldPath: `.${field}` },
        ),
      ),
      rule('!has(self.median) || self.median % 2 == 1', 'must be an odd number', { fieldPath: '.median' }),
      ORDERED_RANGE,
      rule(
        "!(self.name.lowerAscii() in ['time', 'device', 'rowid'])",
        'is a reserved column name: choose another name, and put the message field in field',
        { fieldPath: '.name', value: 'self.name' },
      ),
    ),
  )

const Quality = z
  .object({
    field: FieldPath.describe(
      'Name of the quality flag, such as q. The collector first looks for the flag next to the value, such as at temp.q for the value temp.v. If it is not there, the collector looks for it from the top level of the message.',
    ),
    good: z
      .array(z.string().min(1).max(64))
      .min(1)
      .max(16)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe('Flags that mark a value as good, ignoring case. Default: "true", "1", "192" and Good.'),
  })
  .describe(
    'For JSON and Influx messages: drops a value whose quality flag is not good. A value without a flag is kept.',
  )

const IS_JPEG = "(has(self.format) && self.format == 'JPEG')"
const HAS_FRAMES = `(has(self.camera) || ${IS_JPEG})`

const frameRules = [
  required('properties', HAS_FRAMES, 'list the columns of a row'),
  ...['properties', 'timestamp', 'stepSeconds'].map((field) =>
    rule(`!${HAS_FRAMES} || !has(self.${field})`, 'does not apply to the frames of a camera: remove it', {
      fieldPath: `.${field}`,
    }),
  ),
  rule(`${HAS_FRAMES} || !has(self.frames)`, 'requires camera, or mqtt with format JPEG', {
    fieldPath: '.frames',
  }),
  rule(
    `!has(self.camera) || !has(self.device) || self.device.matches(r'^[^/+# ]([^/+#]{0,126}[^/+# ])?$')`,
    'must be a name of at most 128 characters without /, + and #',
    { fieldPath: '.device', value: 'self.device' },
  ),
  rule(`!${IS_JPEG} || !has(self.device)`, 'a JPEG has no fields: put {device} in the topic', {
    fieldPath: '.device',
  }),
  rule(
    `!${IS_JPEG} || !has(self.mqtt) || !self.mqtt.topic.contains('{property}')`,
    'a JPEG has no properties: use {label} or + in the topic',
    { fieldPath: '.mqtt' },
  ),
  rule(
    `!${IS_JPEG} || !has(self.mqtt) || !self.mqtt.topic.contains('{label}') || (('/' + self.mqtt.topic + '/').contains('/{label}/') && self.mqtt.topic.indexOf('{label}') == self.mqtt.topic.lastIndexOf('{label}'))`,
    '{label} must be one whole level of the topic, such as frigate/{device}/{label}/snapshot',
    { fieldPath: '.mqtt' },
  ),
]

const Sensor = z
  .object({
    name: ShortName.describe('Name that data sets refer to.'),
    mqtt: MqttSource.optional(),
    opcua: OpcUaSource.optional(),
    camera: CameraSource.optional(),
    frames: Frames.optional(),
    device: FieldPath.optional().describe(
      "The field of a message that has the device's name. For OPC UA and cameras, give the device's name itself. If unset, the name comes from {device} in the topic, or else is the node's name.",
    ),
    timestamp: FieldPath.optional().describe(
      "The field of a message that has the reading's time, as RFC 3339 or as Unix time in seconds, milliseconds, microseconds or nanoseconds. If unset, SenML, Influx and Sparkplug B messages supply their own time. A reading without a time gets its arrival time.",
    ),
    timeZone: TimeZone.optional().describe('Time zone of timestamps without an offset. Defaults to UTC.'),
    format: z
      .enum(['JSON', 'SenML', 'Influx', 'SparkplugB', 'JPEG'])
      .optional()
      .describe('Message format. JSON includes single values. If unset, any format but JPEG is detected.'),
    batch: FieldPath.optional().describe(
      'The field of a JSON message that holds a list of readings. You usually need not set it if the whole message is a list, or if the list is in Telegraf\'s field `metrics`. If the collector mistakes a message that is a list of readings for a single reading, set this field to ".". An entry without a device name or a time takes it from the enclosing message.',
    ),
    quality: Quality.optional(),
    requestRebirth: z
      .boolean()
      .optional()
      .describe(
        'For Sparkplug B: whether the collector sends Node Control/Rebirth to a publisher whose birth message it has missed. Defaults to true.',
      ),
    stepSeconds: seconds(1, 86_400)
      .optional()
      .describe(
        'Aggregates readings into one row per device and fixed interval. If unset, one row per message.',
      ),
    properties: z
      .array(Property)
      .min(1)
      .max(256)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
      .describe(
        'The values to read from each message, which become the columns of a row. A value must be a number or a numeric string; true and ON are read as 1. Required unless the sensor reads camera frames.',
      ),
    retentionSeconds: seconds(60, 315_360_000)
      .default(2_592_000)
      .describe('How long rows or frames are kept. Default: 30 days.'),
    maximumSize: patternString(/^[1-9][0-9]{0,5}(Mi|Gi|Ti)$/, 8, 'a size such as 500Mi or 1Gi')
      .default('1Gi')
      .describe('Disk space limit for the rows or frames on each node. The oldest are deleted first.'),
  })
  .meta(
    validations(
      rule(
        '(has(self.mqtt) ? 1 : 0) + (has(self.opcua) ? 1 : 0) + (has(self.camera) ? 1 : 0) == 1',
        'must set exactly one of mqtt, opcua and camera',
      ),
      ...frameRules,
      rule(
        "!has(self.device) || !has(self.mqtt) || !self.mqtt.topic.contains('{device}')",
        'the topic already has {device}: remove one of the two',
        { fieldPath: '.device' },
      ),
      rule(
        '!has(self.opcua) || !has(self.timestamp)',
        'OPC UA values are timestamped on arrival: remove it',
        { fieldPath: '.timestamp' },
      ),
      rule('!has(self.timeZone) || has(self.timestamp)', 'requires timestamp: set it, or remove timeZone', {
        fieldPath: '.timeZone',
      }),
      rule('!has(self.format) || has(self.mqtt)', 'applies to mqtt only: remove it', {
        fieldPath: '.format',
      }),
      rule(
        "!has(self.batch) || (has(self.mqtt) && (!has(self.format) || self.format == 'JSON'))",
        'applies to JSON over mqtt only: remove it',
        { fieldPath: '.batch' },
      ),
      rule(
        "!has(self.quality) || (has(self.mqtt) && (!has(self.format) || self.format == 'JSON' || self.format == 'Influx'))",
        'applies to JSON and Influx over mqtt only: remove it',
        { fieldPath: '.quality' },
      ),
      rule(
        "!has(self.timestamp) || !has(self.format) || self.format == 'JSON' || self.format == 'Influx' || self.format == 'JPEG'",
        'SenML and Sparkplug B carry their own times: remove it',
        { fieldPath: '.timestamp' },
      ),
      rule(
        "!has(self.requestRebirth) || (has(self.mqtt) && (has(self.format) ? self.format == 'SparkplugB' : self.mqtt.topic.contains('spBv1.0/')))",
        'applies to Sparkplug B only: remove it',
        { fieldPath: '.requestRebirth' },
      ),
      rule(
        "(has(self.mqtt) && has(self.stepSeconds)) || !has(self.properties) || self.properties.all(p, p.aggregate != 'Count')",
        'aggregate Count requires mqtt and stepSeconds',
        { fieldPath: '.properties' },
      ),
      rule(
        'has(self.opcua) || !has(self.properties) || self.properties.all(p, !has(p.index))',
        'index is for OPC UA arrays: select an element of a JSON list with a field such as values.0',
        { fieldPath: '.properties' },
      ),
    ),
  )

export const Sensors = z
  .array(Sensor)
  .max(16)
  .optional()
  .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
  .describe('Sources of live readings. Each node stores them as rows, which data sets can use.')
export type Sensor = z.output<typeof Sensor>

/** Whether the sensor delivers JPEG frames instead of rows. */
export function isCamera({ camera, format }: Pick<Sensor, 'camera' | 'format'>): boolean {
  return camera !== undefined || format === 'JPEG'
}
