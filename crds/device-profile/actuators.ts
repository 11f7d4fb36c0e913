// spec.actuators of a DeviceProfile: how a model's predictions become commands for devices.
import * as z from 'zod'
import { oneConnection } from './connections.ts'
import { MqttTarget } from './mqtt.ts'
import { OpcUaTarget } from './opcua.ts'
import { ObjectName } from '../common/kubernetes.ts'
import { rule, seconds, validations, ORDERED_RANGE } from '../common/rules.ts'
import { ShortName } from './sensors.ts'

const Payload = z
  .string()
  .max(4096)
  .describe(
    "Payload to send. {device} becomes the device's name, which is escaped in JSON. {value} becomes the predicted number or class index, and null in failSafe.",
  )
const Level = z.number().min(-1e15).max(1e15)

const Class = z.string().min(1).max(256).optional()
const exactlyOne = (level: string) =>
  validations(rule(`has(self.${level}) != has(self.class)`, `set exactly one of ${level} and class`))

// The fields are not named `on` and `off`, because kubectl's YAML 1.1 parser reads those words as booleans.
const On = z
  .object({
    atLeast: Level.optional().describe(
      "Threshold: a class index (from 0), the value of a single-output model, or a forecast's first step.",
    ),
    class: Class.describe(
      "Instead of atLeast: one of the EdgeModel's classes, or normal or anomaly for a model with reconstruct.",
    ),
    payload: Payload,
  })
  .meta(exactlyOne('atLeast'))
  .describe('Sent when the prediction reaches switchOn.atLeast, or equals switchOn.class.')

const Off = z
  .object({
    below: Level.optional().describe('Threshold, as in switchOn.'),
    class: Class.describe('Instead of below: another class, as in switchOn.'),
    payload: Payload,
  })
  .meta(exactlyOne('below'))
  .describe(
    'Sent when the prediction is less than switchOff.below, or equals switchOff.class. Between the thresholds, and for other classes, the state is kept.',
  )

const SetPoint = z
  .object({
    minimum: Level.optional().describe('Lower predictions are clamped to this value.'),
    maximum: Level.optional().describe('Higher predictions are clamped to this value.'),
    payload: z
      .string()
      .max(4096)
      .optional()
      .describe('Payload with {value} and {device}, as in switchOn. Default: {value}.'),
  })
  .meta(
    validations(
      ORDERED_RANGE,
      rule("!has(self.payload) || self.payload.contains('{value}')", 'must contain {value}', {
        fieldPath: '.payload',
      }),
    ),
  )
  .describe('Sends the prediction as a number, such as 21.5. Requires failSafe.')

const FailSafe = z
  .object({
    afterSeconds: seconds(1, 86_400).describe('Timeout for the next prediction.'),
    payload: Payload,
  })
  .describe(
    'Sent when predictions for a device time out because readings, the model or the agent are missing.',
  )

const BOTH = '(has(self.switchOn) && has(self.switchOff))'

const Actuator = z
  .object({
    name: ShortName.describe('Name used in messages and metrics.'),
    mqtt: MqttTarget.optional(),
    opcua: OpcUaTarget.optional(),
    model: ObjectName.describe(
      "EdgeModel in the same namespace, queried through the node's agent for each new row or window. It must declare inputs.",
    ),
    dataset: ObjectName.describe('Input data set, from this profile. It must have a sensor.'),
    switchOn: On.optional(),
    switchOff: Off.optional(),
    setPoint: SetPoint.optional(),
    holdSeconds: seconds(0, 86_400)
      .optional()
      .describe('Minimum time between delivered state changes. Does not delay failSafe.'),
    repeatSeconds: seconds(0, 86_400)
      .optional()
      .describe(
        'Interval for resending the current state, set point or failSafe. 0: never. With MQTT 5, queued states expire after this time, or after 1 s with holdSeconds. Default: 30.',
      ),
    failSafe: FailSafe.optional(),
  })
  .meta(
    validations(
      oneConnection,
      rule(
        'has(self.switchOn) == has(self.switchOff)',
        'switchOn and switchOff must be set together; omit both to send every prediction',
      ),
      rule(
        '!has(self.switchOn) || has(self.failSafe)',
        'switchOn and switchOff require failSafe, which is sent when predictions stop',
      ),
      rule(
        `!${BOTH} || !has(self.switchOff.below) || !has(self.switchOn.atLeast) || self.switchOff.below <= self.switchOn.atLeast`,
        'below must not be greater than switchOn.atLeast',
        { fieldPath: '.switchOff' },
      ),
      rule(
        `!${BOTH} || (has(self.switchOn.class) ? has(self.switchOff.class) && self.switchOff.class != self.switchOn.class : !has(self.switchOff.class))`,
        'switchOn and switchOff must have either thresholds or two different classes',
        { fieldPath: '.switchOff' },
      ),
      rule('!has(self.holdSeconds) || has(self.switchOn)', 'requires switchOn and switchOff', {
        fieldPath: '.holdSeconds',
      }),
      rule('!has(self.setPoint) || !has(self.switchOn)', 'cannot be combined with switchOn and switchOff', {
        fieldPath: '.setPoint',
      }),
      rule(
        '!has(self.setPoint) || has(self.failSafe)',
        'requires failSafe, which is sent when predictions stop',
        {
          fieldPath: '.setPoint',
        },
      ),
      rule(
        '!has(self.repeatSeconds) || has(self.failSafe)',
        'requires failSafe: single predictions are not repeated',
        {
          fieldPath: '.repeatSeconds',
        },
      ),
    ),
  )

export const Actuators = z
  .array(Actuator)
  .max(16)
  .optional()
  .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
  .describe('Devices that the nodes control with predictions on the latest readings.')
export type Actuator = z.output<typeof Actuator>

const PAYLOADS_NAME_DEVICE = ['switchOn', 'switchOff', 'setPoint', 'failSafe']
  .map(
    (field) => `(!has(a.${field}) || (has(a.${field}.payload) && a.${field}.payload.contains('{device}')))`,
  )
  .join(' && ')
const NAMES_DEVICE = `(has(a.mqtt) && (a.mqtt.topic.contains('{device}') || (${PAYLOADS_NAME_DEVICE})))`
const HAS_SEVERAL_DEVICES = "has(s.mqtt) && (has(s.device) || s.mqtt.topic.contains('{device}'))"

export const actuatorRules = [
  rule(
    '!has(self.actuators) || self.actuators.all(a, self.datasets.exists(d, d.name == a.dataset && has(d.sensor)))',
    'dataset must name an entry of datasets that has a sensor',
    { fieldPath: '.actuators' },
  ),
  rule(
    `!has(self.actuators) || !has(self.sensors) || self.actuators.all(a, !(has(a.switchOn) || has(a.setPoint)) || ${NAMES_DEVICE} || !self.datasets.exists(d, d.name == a.dataset && has(d.sensor) && self.sensors.exists(s, s.name == d.sensor && ${HAS_SEVERAL_DEVICES})))`,
    'several devices would switch one target: add {device} to the actuator topic or to all its payloads, or limit its sensor to one device',
    { fieldPath: '.actuators' },
  ),
]
