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
    "Payload to send. {device} becomes the device's name, escaped if the payload is JSON. {value} becomes the predicted number or class index. In the payload of `failSafe`, {value} becomes null.",
  )
const Level = z.number().min(-1e15).max(1e15)

const Class = z.string().min(1).max(256).optional()
const exactlyOne = (level: string) =>
  validations(rule(`has(self.${level}) != has(self.class)`, `set exactly one of ${level} and class`))

// The fields are not named `on` and `off`, because kubectl's YAML 1.1 parser reads those words as booleans.
const On = z
  .object({
    atLeast: Level.optional().describe(
      "The device is switched on when the prediction is at least this number. The prediction is a class index (from 0), the value of a single-output model, or a forecast's first step.",
    ),
    class: Class.describe(
      "The predicted class that switches the device on. Name one of the EdgeModel's classes or, for an autoencoder, `normal` or `anomaly`. Set either `class` or `atLeast`.",
    ),
    payload: Payload,
  })
  .meta(exactlyOne('atLeast'))
  .describe('The command to send when the prediction reaches switchOn.atLeast, or is switchOn.class.')

const Off = z
  .object({
    below: Level.optional().describe('A prediction less than this number switches the device off.'),
    class: Class.describe(
      'The predicted class that switches the device off. It must differ from switchOn.class. Set either `class` or `below`.',
    ),
    payload: Payload,
  })
  .meta(exactlyOne('below'))
  .describe(
    'The command to send when the prediction is less than switchOff.below, or is switchOff.class. If a prediction triggers neither switchOn nor switchOff, the device keeps its state.',
  )

const SetPoint = z
  .object({
    minimum: Level.optional().describe('Lower predictions are clamped to this value.'),
    maximum: Level.optional().describe('Higher predictions are clamped to this value.'),
    payload: z
      .string()
      .max(4096)
      .optional()
      .describe(
        "Payload to send. {value} becomes the prediction and {device} the device's name. Default: {value}.",
      ),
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
    afterSeconds: seconds(1, 86_400).describe('Seconds without a prediction until the payload is sent.'),
    payload: Payload,
  })
  .describe(
    'The command that puts a device into a safe state when its predictions stop, because readings, the model or the agent are missing.',
  )

const BOTH = '(has(self.switchOn) && has(self.switchOff))'

const Actuator = z
  .object({
    name: ShortName.describe('Name used in messages and metrics.'),
    mqtt: MqttTarget.optional(),
    opcua: OpcUaTarget.optional(),
    model: ObjectName.describe(
      "The EdgeModel whose predictions drive the actuator. The node's agent runs it on each new row or window of rows. It must be in the same namespace and set `inputs`.",
    ),
    dataset: ObjectName.describe("The profile's data set that feeds the model. It must set `sensor`."),
    switchOn: On.optional(),
    switchOff: Off.optional(),
    setPoint: SetPoint.optional(),
    holdSeconds: seconds(0, 86_400)
      .optional()
      .describe('Minimum time between two switches of a device. It does not delay the failSafe payload.'),
    repeatSeconds: seconds(0, 86_400)
      .optional()
      .describe(
        'How often the actuator resends the current state, set point or failSafe payload. 0 means never. With MQTT 5, this is also how long the broker queues these payloads for an offline device. If `holdSeconds` is set, the broker queues them for only 1 s. A prediction that is sent once, for a rule engine, does not expire. Default: 30.',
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
  .describe('Commands that nodes send to devices, based on predictions for the latest readings.')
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
