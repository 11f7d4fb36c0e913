import { expect, it } from 'vitest'
import type { LiveFlags } from './options.ts'
import { describeConnections, planLive, suggestRebirth, validateLive } from './plan.ts'

const mqtt = { address: 'mqtts://broker.example', topic: 't' }
const opcua = { address: 'opc.tcp://plc.example' }
const PROGRAMS = [{ name: 'app', command: ['python', 'my app.py'] }]

function buildFolder(spec: object): Parameters<typeof planLive>[0] {
  const datasets = [{ name: 'rows', sensor: 'press' }]
  const profiles = [{ metadata: { name: 'p' }, spec: { nodeSelector: {}, datasets, ...spec } }]
  return { path: 'plant', profiles, nodes: [{ metadata: { name: 'a' } }] } as never
}

it.each<[LiveFlags, string[]]>([
  [
    {},
    ['collectors are skipped, so sensors are read from data/ and no actuator runs; --collect starts them'],
  ],
  [
    { collect: true },
    [
      'sensor press is read from data/, because it does not use MQTT; --connect sensors collects it',
      'actuator lamp is skipped, because its sensor is not collected',
      'actuator valve is skipped, because it does not use MQTT; --connect all drives it',
    ],
  ],
  [
    { collect: true, connect: 'all' },
    [
      'sensor roads connects to mqtts://broker.example',
      'sensor press connects to opc.tcp://plc.example',
      'actuator lamp sends commands to mqtts://broker.example',
      'actuator valve sends commands to opc.tcp://plc.example',
    ],
  ],
])('says what is skipped and what is real with %j', (flags, lines) => {
  const folder = buildFolder({
    sensors: [
      { name: 'roads', mqtt },
      { name: 'press', opcua },
    ],
    actuators: [
      { name: 'lamp', dataset: 'rows', mqtt },
      { name: 'valve', dataset: 'rows', opcua },
    ],
  })
  expect(describeConnections(folder, planLive(folder, [], flags))).toEqual(
    lines.map((line) => `note: DeviceProfile "p": ${line}`),
  )
})

it.each([
  {
    spec: {},
    programs: PROGRAMS,
    flags: {},
    says: "  python 'my app.py'\nIf you trust them, pass --allow-programs",
  },
  { spec: {}, programs: [], flags: { allowPrograms: true }, says: 'plant/tributary-run.yaml does not exist' },
  { spec: {}, programs: [], flags: { collect: true }, says: 'no DeviceProfile has sensors' },
  { spec: { sensors: [{ opcua }] }, programs: [], flags: { collect: true }, says: 'pass --connect sensors' },
  {
    spec: { sensors: [{ mqtt }], nodeSelector: { matchLabels: { a: 'b' } } },
    programs: [],
    flags: { collect: true },
    says: 'no Node matches',
  },
])('rejects a run and says $says', ({ spec, programs, flags, says }) => {
  expect(validateLive(buildFolder(spec), programs, flags).join('\n')).toContain(says)
})

it('runs no program without consent', () => {
  expect(planLive(buildFolder({}), PROGRAMS, { collect: true, connect: 'all' })?.programs).toEqual([])
})

const sparkplug = { name: 's', mqtt: { ...mqtt, topic: 'spBv1.0/plant/#' } }

it.each<[object, LiveFlags, boolean]>([
  [sparkplug, { collect: true, connect: 'sensors' }, true],
  [{ mqtt, format: 'SparkplugB' }, { collect: true, connect: 'sensors' }, true],
  [sparkplug, { collect: true, connect: 'all' }, true],
  [sparkplug, { collect: true }, false],
  [sparkplug, {}, false],
  [{ ...sparkplug, requestRebirth: false }, { collect: true, connect: 'sensors' }, false],
  [{ mqtt }, { collect: true, connect: 'sensors' }, false],
])('accepts and suggests --rebirth only where it applies (%j, %j)', (sensor, flags, applies) => {
  const folder = buildFolder({ sensors: [sensor] })
  const errors = validateLive(folder, [], { ...flags, rebirth: true })
  expect(errors).toEqual(applies ? [] : [expect.stringContaining('--rebirth needs')])
  const suggestions = [false, true].map((rebirth) => {
    const plan = planLive(folder, [], { ...flags, rebirth })
    return plan !== undefined && suggestRebirth(plan) !== undefined
  })
  expect(suggestions).toEqual([applies && flags.connect === 'sensors', false])
})
