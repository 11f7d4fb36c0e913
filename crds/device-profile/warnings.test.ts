import { expect, it } from 'vitest'
import { DeviceProfileSpec } from './device-profile.ts'
import { profileWarnings } from './warnings.ts'
import { profileWithSensor } from '../testing/manifests.ts'

const address = 'mqtt://127.0.0.1'
const opcua = { address: 'opc.tcp://127.0.0.1:4840' }
const failSafe = (afterSeconds: number) => ({ failSafe: { afterSeconds, payload: '0' } })
const plc = (field?: string) => ({ mqtt: undefined, opcua, properties: [{ name: 'value', field }] })
const written = { mqtt: undefined, opcua: { ...opcua, nodeId: 'ns=2;s=Setpoint' } }
const topic = (text: string) => ({ mqtt: { address, topic: text } })
const stepped = (property: object) => ({ stepSeconds: 5, properties: [{ name: 'value', ...property }] })
const states = (count: number) => Array.from({ length: count }, (_, value) => ({ text: `s${value}`, value }))
const switched = (on: string, off = 'OFF') => ({
  switchOn: { atLeast: 1, payload: on },
  switchOff: { below: 1, payload: off },
  ...failSafe(9),
})

/** Returns the paths of the fields that get a warning. */
function getWarnedFields(sensor: object = {}, actuator: object = {}): string[] {
  const { spec } = profileWithSensor({
    sensors: [
      { name: 's', mqtt: { address, topic: 'a/{device}' }, properties: [{ name: 'value' }], ...sensor },
    ],
    datasets: [{ name: 'd', sensor: 's' }],
    actuators: [{ name: 'x', model: 'm', dataset: 'd', mqtt: { address, topic: 'b/{device}' }, ...actuator }],
  })
  return profileWarnings(DeviceProfileSpec.parse(spec)).map((text) => text.slice(0, text.indexOf(':')))
}

it.each([
  ['plant/{device}/#', 'plant/{device}/forecast', true],
  ['plant/{device}/#', 'plant/{device}', true],
  ['#', 'valve', true],
  ['plant/{device}/{property}', 'plant/{device}/set', true],
  ['$share/g/plant/+/set', 'plant/{device}/set', true],
  ['plant/{node}/{device}', 'plant/{node}/valve', true],
  ['plant/{device}/values', 'plant/{device}/set', false],
  ['plant/{device}', 'plant/{device}/set', false],
  ['plant/{device}/+/#', 'plant/{device}', false],
  ['plant/values', 'plant/{device}', false],
  ['#', '$aws/set', false],
])(
  'checks sensor topic %s and actuator topic %s for a feedback loop (warns: %s)',
  (subscription, topic, isWarned) => {
    const fields = getWarnedFields({ mqtt: { address, topic: subscription } }, { mqtt: { address, topic } })
    expect(fields).toEqual(isWarned ? ['spec.actuators[0].mqtt.topic'] : [])
  },
)

it.each([
  ['mqtt://127.0.0.1:1883', ['spec.actuators[0].mqtt.topic']],
  ['mqtt://LocalHost', ['spec.actuators[0].mqtt.topic']],
  ['mqtt://127.0.0.1:65535', []],
  ['mqtts://127.0.0.1', []],
  ['mqtt://[::1:0]', []],
  ['mqtt://[::1]:0', ['spec.actuators[0].mqtt.address']],
  ['mqtt://127.0.0.1:99999', ['spec.actuators[0].mqtt.address']],
])("checks an actuator that uses the sensor's topic (broker: %s, expected warnings: %j)", (other, want) => {
  expect(getWarnedFields({}, { mqtt: { address: other, topic: 'a/{device}' } })).toEqual(want)
})

it.each<[string, object, object, string[]]>([
  ['warns of an OPC UA property without a node ID', plc(), {}, ['spec.sensors[0].properties[0].field']],
  ['accepts a numeric node ID', plc('ns=2;i=1'), {}, []],
  ['accepts a node ID with a namespace URI', plc('nsu=http://example.org/plc;s=Speed'), {}, []],
  [
    'warns of a server port out of range',
    { ...plc('i=1'), opcua: { address: 'opc.tcp://plc:65536/path' } },
    {},
    ['spec.sensors[0].opcua.address'],
  ],
  [
    'warns of a fail-safe timeout shorter than one step',
    { stepSeconds: 60 },
    failSafe(30),
    ['spec.actuators[0].failSafe.afterSeconds'],
  ],
  [
    'warns of a fail-safe timeout of exactly one step',
    { stepSeconds: 60 },
    failSafe(60),
    ['spec.actuators[0].failSafe.afterSeconds'],
  ],
  ['accepts a fail-safe timeout longer than one step', { stepSeconds: 60 }, failSafe(61), []],
  ['warns of raw predictions written to an OPC UA node', {}, written, ['spec.actuators[0].opcua']],
  ['accepts a set point written to an OPC UA node', {}, { ...written, setPoint: {}, ...failSafe(9) }, []],
  [
    'warns of an unknown time zone',
    { timestamp: 't', timeZone: 'Europe/Berlim' },
    {},
    ['spec.sensors[0].timeZone'],
  ],
  ['accepts a known time zone', { timestamp: 't', timeZone: 'Europe/Berlin' }, {}, []],
  [
    'warns of unknown topic placeholders',
    topic('a/{Device}'),
    topic('b/{nodes}'),
    ['spec.sensors[0].mqtt.topic', 'spec.actuators[0].mqtt.topic'],
  ],
  [
    'warns of an unclosed bracket in a field path',
    stepped({ field: 'a[name=x.value' }),
    {},
    ['spec.sensors[0].properties[0].field'],
  ],
  ['accepts a list selector in a field path', stepped({ field: 'a[name=x].value' }), {}, []],
  [
    'warns of carryForwardSeconds with Sum',
    stepped({ aggregate: 'Sum', carryForwardSeconds: 9 }),
    {},
    ['spec.sensors[0].properties[0].carryForwardSeconds'],
  ],
  [
    'warns of the mean of three states',
    stepped({ values: states(3) }),
    {},
    ['spec.sensors[0].properties[0].aggregate'],
  ],
  ['accepts the mean of two states', stepped({ values: states(2) }), {}, []],
  [
    'warns of the same payload for switchOn and switchOff',
    {},
    switched('X', 'X'),
    ['spec.actuators[0].switchOff.payload'],
  ],
  [
    'warns of a switch fed by a shared subscription',
    topic('$share/g/a/{device}'),
    switched('ON'),
    ['spec.actuators[0].dataset'],
  ],
  [
    'accepts a switch fed by a per-node shared subscription',
    topic('$share/g/{node}/a/{device}'),
    switched('ON'),
    [],
  ],
])('%s', (_name, sensor, actuator, want) => {
  expect(getWarnedFields(sensor, actuator)).toEqual(want)
})

it.each([
  { other: switched('ON'), want: [expect.stringMatching(/^spec.actuators.1..mqtt.topic: actuator x0 /)] },
  { other: switched('BRIGHT', 'DIM'), want: [] },
  { other: {}, want: [] },
])(
  'warns about two actuators that share a topic only if they send the same states (case %#)',
  ({ other, want }) => {
    const { spec } = profileWithSensor({
      sensors: [{ name: 's', ...topic('a/{device}'), properties: [{ name: 'value' }] }],
      datasets: [{ name: 'd', sensor: 's' }],
      actuators: [switched('ON'), other].map((fields, place) => ({
        name: `x${place}`,
        model: 'm',
        dataset: 'd',
        ...topic('b/{device}'),
        ...fields,
      })),
    })
    expect(profileWarnings(DeviceProfileSpec.parse(spec))).toEqual(want)
  },
)

const camera = (address: string) => ({ mqtt: undefined, properties: undefined, camera: { address } })

it.each<[string, object, object, string[]]>([
  ['a camera', camera('http://{node}:81/a.jpg'), failSafe(2), []],
  ["a camera's port", camera('http://10.0.0.7:81000/a.jpg'), {}, ['spec.sensors[0].camera.address']],
  [
    'a fail-safe that is faster than the frames',
    { ...camera('http://10.0.0.7'), frames: { perSecond: 0.1 } },
    failSafe(10),
    ['spec.actuators[0].failSafe.afterSeconds'],
  ],
  ['{label} with JPEG', { ...topic('a/{label}'), format: 'JPEG', properties: undefined }, {}, []],
  ['{label} without JPEG', topic('a/{label}'), {}, ['spec.sensors[0].mqtt.topic']],
])('checks %s', (_, sensor, actuator, want) => {
  expect(getWarnedFields(sensor, actuator)).toEqual(want)
})

it.each([
  [{ bytesPerDay: '1M' }, {}, 1],
  [{ bytesPerDay: '1M' }, { intervalSeconds: 600 }, 0],
  [{ bytesPerDay: '50M' }, {}, 0],
  [{}, {}, 0],
])('checks whether twins can exceed the allowance of %o with %o', (link, report, count) => {
  const { spec } = profileWithSensor({
    link: { technology: 'NBIoT', ...link },
    sensors: [{ name: 's', ...topic('a/{device}'), properties: [{ name: 'value' }] }],
    datasets: [{ name: 'd', sensor: 's', report: { model: 'm', ...report } }],
    actuators: [],
  })
  const warning = expect.stringMatching(
    /^spec.datasets\[0\].report: .* 22 MB a day.* set intervalSeconds$/,
  ) as unknown
  expect(profileWarnings(DeviceProfileSpec.parse(spec))).toEqual(Array<unknown>(count).fill(warning))
})
