// Manifests with invalid sensors, actuators or delayed labels.
import { invalidCameras } from './invalid-cameras.ts'
import { invalidReports } from './invalid-reports.ts'
import { minimalModel, minimalProfile, type Manifest, type InvalidManifest } from './manifests.ts'

const mqtt = { address: 'mqtts://10.0.0.5:8883', topic: 'press/{device}' }
const opcua = { address: 'opc.tcp://10.0.0.9:4840' }

const withSensor = (fields: Record<string, unknown>, others: Record<string, unknown> = {}): Manifest =>
  minimalProfile({
    sensors: [{ name: 'vibration', mqtt, properties: [{ name: 'rms' }], ...fields }],
    ...others,
  })

const property = (fields: Record<string, unknown>): Manifest =>
  withSensor({ properties: [{ name: 'rms', ...fields }] })

const topic = (text: string): Manifest => withSensor({ mqtt: { ...mqtt, topic: text } })

const sensors: InvalidManifest[] = [
  {
    name: 'a sensor without a connection',
    manifest: withSensor({ mqtt: undefined }),
    says: ['spec.sensors[0]', 'must set exactly one of mqtt, opcua and camera'],
  },
  {
    name: 'a sensor with both mqtt and opcua',
    manifest: withSensor({ opcua }),
    says: ['spec.sensors[0]', 'must set exactly one of mqtt, opcua and camera'],
  },
  {
    name: 'a broker address with an unsupported scheme',
    manifest: withSensor({ mqtt: { ...mqtt, address: 'http://10.0.0.5' } }),
    says: ['spec.sensors[0].mqtt.address', '"http://10.0.0.5"', 'mqtts://HOST:PORT, or mqtt://HOST:PORT'],
  },
  {
    name: 'a client ID with an unknown placeholder',
    manifest: withSensor({ mqtt: { ...mqtt, clientId: 'edge-{device}' } }),
    says: ['spec.sensors[0].mqtt.clientId', '"edge-{device}"', 'and {node}'],
  },
  {
    name: 'an OPC UA address without a scheme',
    manifest: withSensor({ mqtt: undefined, opcua: { address: '10.0.0.9:4840' } }),
    says: ['spec.sensors[0].opcua.address', '"10.0.0.9:4840"', 'must be opc.tcp://HOST:PORT/PATH'],
  },
  {
    name: '{device} as part of a topic level',
    manifest: topic('press/no-{device}'),
    says: ['spec.sensors[0].mqtt.topic', '"press/no-{device}"', '{device} must be one whole level'],
  },
  {
    name: '{property} in two topic levels',
    manifest: topic('{property}/{property}'),
    says: ['spec.sensors[0].mqtt.topic', '{property} must be one whole level'],
  },
  {
    name: '+ as part of a topic level',
    manifest: topic('press/a+'),
    says: ['spec.sensors[0].mqtt.topic', '"press/a+"', '+ must be a whole level, such as plant/+/values'],
  },
  {
    name: '# before the last topic level',
    manifest: topic('press/#/rms'),
    says: ['spec.sensors[0].mqtt.topic', '"press/#/rms"', '# must be the whole last level'],
  },
  {
    name: 'a device set by both topic and message field',
    manifest: withSensor({ device: 'id' }),
    says: ['spec.sensors[0].device', 'the topic already has {device}: remove one of the two'],
  },
  {
    name: 'a timestamp field with OPC UA',
    manifest: withSensor({ mqtt: undefined, opcua, timestamp: 'time' }),
    says: ['spec.sensors[0].timestamp', 'OPC UA values are timestamped on arrival: remove it'],
  },
  {
    name: 'a time zone without a timestamp',
    manifest: withSensor({ timeZone: 'Europe/Berlin' }),
    says: ['spec.sensors[0].timeZone', 'requires timestamp'],
  },
  {
    name: 'a payload format with OPC UA',
    manifest: withSensor({ mqtt: undefined, opcua, format: 'JSON' }),
    says: ['spec.sensors[0].format', 'applies to mqtt only'],
  },
  {
    name: 'a batch field in line protocol',
    manifest: withSensor({ format: 'Influx', batch: 'metrics' }),
    says: ['spec.sensors[0].batch', 'applies to JSON over mqtt only'],
  },
  {
    name: 'a timestamp field in SenML',
    manifest: withSensor({ format: 'SenML', timestamp: 't' }),
    says: ['spec.sensors[0].timestamp', 'carry their own times'],
  },
  {
    name: 'rebirth requests without Sparkplug',
    manifest: withSensor({ requestRebirth: false }),
    says: ['spec.sensors[0].requestRebirth', 'applies to Sparkplug B only'],
  },
  {
    name: 'an array index without OPC UA',
    manifest: property({ index: 0 }),
    says: ['spec.sensors[0].properties', 'index is for OPC UA arrays'],
  },
  {
    name: 'an unquoted ON, which YAML reads as a boolean',
    manifest: property({ values: [{ text: true, value: 1 }] }),
    says: ['spec.sensors[0].properties[0].values[0].text', 'string'],
  },
  {
    name: 'an even median window',
    manifest: property({ median: 4 }),
    says: ['spec.sensors[0].properties[0].median', 'must be an odd number'],
  },
  {
    name: 'a minimum above the maximum',
    manifest: property({ minimum: 1, maximum: 0 }),
    says: ['spec.sensors[0].properties[0].minimum', 'must not be greater than maximum'],
  },
  {
    name: 'a property with a reserved column name',
    manifest: property({ name: 'Time' }),
    says: [
      'spec.sensors[0].properties[0].name',
      '"Time"',
      'choose another name, and put the message field in field',
    ],
  },
  {
    name: 'a property whose name has quotes',
    manifest: property({ name: 'r"m"s' }),
    says: ['spec.sensors[0].properties[0].name', 'a name without quotes or control characters'],
  },
  {
    name: 'a maximumSize with an unsupported unit',
    manifest: withSensor({ maximumSize: '1GB' }),
    says: ['spec.sensors[0].maximumSize', '"1GB"', 'a size such as 500Mi or 1Gi'],
  },
  {
    name: 'a sensor name with invalid characters',
    manifest: withSensor({ name: 'Vibration_1' }),
    says: ['spec.sensors[0].name', '"Vibration_1"', 'at most 63 lower-case letters, digits and -'],
  },
  {
    name: 'a profile name too long for directory names',
    manifest: { ...withSensor({}), metadata: { name: 'a'.repeat(64), namespace: 'default' } },
    says: ['metadata.name must have at most 63 characters when sensors is set'],
  },
  {
    name: 'a data set that refers to an unknown sensor',
    manifest: withSensor({}, { datasets: [{ name: 'bearing', sensor: 'inspections' }] }),
    says: ['spec.datasets', 'sensor must name an entry of sensors'],
  },
  {
    name: 'a data set without hostPath or sensor',
    manifest: minimalProfile({ datasets: [{ name: 'bearing' }] }),
    says: ['spec.datasets[0]', 'must set exactly one of hostPath and sensor'],
  },
  {
    name: 'a sensor data set with csv settings',
    manifest: withSensor(
      {},
      { datasets: [{ name: 'bearing', sensor: 'vibration', csv: { delimiter: ';' } }] },
    ),
    says: ['spec.datasets[0].csv', 'requires hostPath and cannot be used with sensor'],
  },
]

const withActuator = (fields: Record<string, unknown>): Manifest =>
  withSensor(
    {},
    {
      datasets: [{ name: 'bearing', sensor: 'vibration' }],
      actuators: [
        {
          name: 'valve',
          mqtt: { ...mqtt, topic: 'valve/{device}' },
          model: 'bearing',
          dataset: 'bearing',
          ...fields,
        },
      ],
    },
  )

const switches = {
  switchOn: { atLeast: 1, payload: 'on' },
  switchOff: { below: 1, payload: 'off' },
  failSafe: { afterSeconds: 60, payload: 'off' },
}

const actuators: InvalidManifest[] = [
  {
    name: 'a switch with a threshold and a class',
    manifest: withActuator({ ...switches, switchOn: { atLeast: 1, class: 'anomaly', payload: 'on' } }),
    says: ['spec.actuators[0].switchOn', 'set exactly one of atLeast and class'],
  },
  {
    name: 'a switchOff without threshold or class',
    manifest: withActuator({ ...switches, switchOff: { payload: 'off' } }),
    says: ['spec.actuators[0].switchOff', 'set exactly one of below and class'],
  },
  {
    name: 'a switch with the same class twice',
    manifest: withActuator({
      ...switches,
      switchOn: { class: 'a', payload: 'on' },
      switchOff: { class: 'a', payload: 'off' },
    }),
    says: ['spec.actuators[0].switchOff', 'either thresholds or two different classes'],
  },
  {
    name: 'an actuator without a connection',
    manifest: withActuator({ mqtt: undefined }),
    says: ['spec.actuators[0]', 'must set exactly one of mqtt and opcua'],
  },
  {
    name: 'an actuator topic with a wildcard',
    manifest: withActuator({ mqtt: { ...mqtt, topic: 'valve/+' } }),
    says: ['spec.actuators[0].mqtt.topic', 'must be a topic without + and #'],
  },
  {
    name: 'a malformed OPC UA node ID',
    manifest: withActuator({ mqtt: undefined, opcua: { ...opcua, nodeId: 'Valve' } }),
    says: ['spec.actuators[0].opcua.nodeId', '"Valve"', 'a node ID, such as ns=2;s=Speed'],
  },
  {
    name: 'switchOn without switchOff',
    manifest: withActuator({ ...switches, switchOff: undefined }),
    says: ['spec.actuators[0]', 'switchOn and switchOff must be set together'],
  },
  {
    name: 'a switch without a fail-safe',
    manifest: withActuator({ ...switches, failSafe: undefined }),
    says: ['spec.actuators[0]', 'switchOn and switchOff require failSafe'],
  },
  {
    name: 'a switch with overlapping thresholds',
    manifest: withActuator({ ...switches, switchOff: { below: 2, payload: 'off' } }),
    says: ['spec.actuators[0].switchOff', 'below must not be greater than switchOn.atLeast'],
  },
  {
    name: 'holdSeconds without a switch',
    manifest: withActuator({ holdSeconds: 60 }),
    says: ['spec.actuators[0].holdSeconds', 'requires switchOn and switchOff'],
  },
  {
    name: 'a set point that is also a switch',
    manifest: withActuator({ ...switches, setPoint: {} }),
    says: ['spec.actuators[0].setPoint', 'cannot be combined with switchOn'],
  },
  {
    name: 'a set point without a fail-safe',
    manifest: withActuator({ setPoint: {} }),
    says: ['spec.actuators[0].setPoint', 'requires failSafe'],
  },
  {
    name: 'a set point with an empty range',
    manifest: withActuator({ setPoint: { minimum: 2, maximum: 1 }, failSafe: switches.failSafe }),
    says: ['spec.actuators[0].setPoint.minimum', 'must not be greater than maximum'],
  },
  {
    name: 'one set point for several devices',
    manifest: withActuator({ setPoint: {}, failSafe: switches.failSafe, mqtt: { ...mqtt, topic: 'valve' } }),
    says: ['spec.actuators', 'several devices would switch one target'],
  },
  {
    name: 'repeatSeconds without a fail-safe',
    manifest: withActuator({ repeatSeconds: 10 }),
    says: ['spec.actuators[0].repeatSeconds', 'requires failSafe'],
  },
  {
    name: 'one switch for several devices',
    manifest: withActuator({ ...switches, mqtt: { ...mqtt, topic: 'valve' } }),
    says: ['spec.actuators', 'several devices would switch one target'],
  },
  {
    name: 'an actuator topic with {property}',
    manifest: withActuator({ mqtt: { ...mqtt, topic: 'valve/{property}' } }),
    says: ['spec.actuators[0].mqtt.topic', '{property} is for sensors'],
  },
  {
    name: 'an actuator whose data set has no sensor',
    manifest: withActuator({ dataset: 'digits' }),
    says: ['spec.actuators', 'dataset must name an entry of datasets that has a sensor'],
  },
]

const later = { dataset: 'inspections', withinSeconds: 3600 }

const labels: InvalidManifest[] = [
  {
    name: 'a delayed label without column',
    manifest: minimalModel({ outputs: [{ later }] }),
    says: ['spec.outputs[0].later', 'later requires column (its name in the other data set)'],
  },
  {
    name: 'a delayed label together with ahead',
    manifest: minimalModel({ outputs: [{ column: 'fault', ahead: 3, later }] }),
    says: ['spec.outputs[0].later', 'cannot be used with ahead'],
  },
]

export const sensorsAndActuators: InvalidManifest[] = [
  ...sensors,
  ...invalidCameras,
  ...actuators,
  ...labels,
  ...invalidReports,
]
