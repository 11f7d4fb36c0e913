// Finds DeviceProfile settings that the API server accepts but that cannot work. Earlier releases accepted these
// settings, so they cause warnings rather than validation errors.
import type { Actuator } from './actuators.ts'
import type { DeviceProfileSpec } from './device-profile.ts'
import { resolveLink } from './link.ts'
import { resolveCalendar } from './readings.ts'
import { type Sensor, isCamera } from './sensors.ts'
import { getTwinsRate } from './twins.ts'

type Spec = Pick<DeviceProfileSpec, 'sensors' | 'actuators' | 'datasets' | 'link'>

const NODE_ID = /^(ns=[0-9]{1,5};|nsu=[^;]+;)?[isgb]=./
const ADDRESS = /^([a-z.]+):\/\/(\[[^\]]*\]|[^:/]*)(?::([0-9]+))?/
const DEFAULT_PORTS: Partial<Record<string, number>> = { mqtt: 1883, mqtts: 8883, ws: 80, wss: 443 }
const WILDCARDS = new Set(['+', '{device}', '{property}', '{label}'])
const UNKNOWN_PLACEHOLDER = /[{](?!(?:device|node|property)[}])[A-Za-z]+[}]/

/** Each warning starts with the field path and ends with the remedy. */
export function profileWarnings({ sensors = [], actuators = [], datasets, link }: Spec): string[] {
  const sensorWarnings = sensors.flatMap((sensor, index) =>
    [
      ...portWarnings(sensor),
      ...nodeIdWarnings(sensor),
      ...placeholderWarnings(sensor),
      ...timeZoneWarnings(sensor),
      ...propertyWarnings(sensor),
    ].map((text) => `spec.sensors[${index}].${text}`),
  )
  const actuatorWarnings = actuators.flatMap((actuator, index) => {
    const dataset = datasets.find(({ name }) => name === actuator.dataset)
    const sensor = sensors.find(({ name }) => name === dataset?.sensor)
    return [
      ...portWarnings(actuator),
      ...feedbackWarnings(actuator, sensors),
      ...failSafeWarnings(actuator, sensor),
      ...frameRateWarnings(actuator, sensor),
      ...jsonWarnings(actuator),
      ...placeholderWarnings(actuator),
      ...switchWarnings(actuator, sensor),
      ...conflictWarnings(actuator, actuators.slice(0, index)),
    ].map((text) => `spec.actuators[${index}].${text}`)
  })
  return [
    ...sensorWarnings,
    ...actuatorWarnings,
    ...allowanceWarnings({ datasets, link }),
    ...calendarWarnings({ datasets, sensors }),
  ]
}

/** A model is often trained on files, and then applied to a sensor. */
function calendarWarnings({ datasets, sensors = [] }: Spec): string[] {
  const zones = datasets.map(
    ({ calendar, time, sensor }) =>
      calendar && resolveCalendar(calendar, time ?? sensors.find(({ name }) => name === sensor)).timeZone,
  )
  const first = zones.find((zone) => zone !== undefined)
  return zones.flatMap((zone, index) =>
    zone === undefined || zone === first
      ? []
      : `spec.datasets[${index}].calendar: it uses the time zone ${zone}, and an earlier data set ${first}: if one model takes both, set timeZone`,
  )
}

function allowanceWarnings({ datasets, link }: Spec): string[] {
  const { bytesPerDay = Infinity } = resolveLink(link)
  const most = (getTwinsRate(link) ?? 0) * 86_400
  if (most <= bytesPerDay) return []
  const text = `twins may send up to ${Math.round(most / 1e6)} MB a day, which link.bytesPerDay neither counts nor limits: set intervalSeconds`
  return datasets.flatMap(({ report }, index) =>
    report && report.intervalSeconds === undefined ? [`spec.datasets[${index}].report: ${text}`] : [],
  )
}

function portWarnings(part: Sensor | Actuator): string[] {
  const connections = { camera: undefined, ...part }
  const field = (['mqtt', 'opcua'] as const).find((name) => part[name]) ?? 'camera'
  const [, , , port = '1'] = ADDRESS.exec(connections[field]?.address ?? '') ?? []
  if (Number(port) >= 1 && Number(port) <= 65_535) return []
  return [`${field}.address: port ${port} is out of range: use 1 to 65535`]
}

function nodeIdWarnings({ opcua, properties = [] }: Sensor): string[] {
  if (!opcua) return []
  return properties.flatMap(({ name, field = name }, index) =>
    NODE_ID.test(field)
      ? []
      : [
          `properties[${index}].field: ${JSON.stringify(field)} is not a node ID: use one such as ns=2;s=Speed`,
        ],
  )
}

function feedbackWarnings({ mqtt: target }: Actuator, sensors: readonly Sensor[]): string[] {
  if (!target) return []
  return sensors
    .filter(
      ({ mqtt }) =>
        mqtt &&
        normalizeBroker(mqtt.address) === normalizeBroker(target.address) &&
        matches(mqtt.topic, target.topic),
    )
    .map(
      ({ name }) =>
        `mqtt.topic: sensor ${name} subscribes to ${JSON.stringify(target.topic)}, so commands can become readings: use a topic outside its subscription`,
    )
}

function failSafeWarnings({ failSafe }: Actuator, sensor: Sensor | undefined): string[] {
  if (!failSafe || sensor?.stepSeconds === undefined || failSafe.afterSeconds > sensor.stepSeconds) return []
  return [
    `failSafe.afterSeconds: ${failSafe.afterSeconds} is not longer than a step of sensor ${sensor.name} (${sensor.stepSeconds} s), so it triggers between rows: allow several steps`,
  ]
}

function frameRateWarnings({ failSafe }: Actuator, sensor: Sensor | undefined): string[] {
  const perSecond = sensor?.frames?.perSecond ?? (sensor?.camera ? 1 : Infinity)
  if (!sensor || !failSafe || failSafe.afterSeconds * perSecond > 1) return []
  return [
    `failSafe.afterSeconds: ${failSafe.afterSeconds} is not longer than the time between two frames of sensor ${sensor.name} (${perSecond} per second), so it triggers between frames: allow several frames`,
  ]
}

function jsonWarnings({ opcua, switchOn, setPoint }: Actuator): string[] {
  if (!opcua || switchOn || setPoint) return []
  return [
    'opcua: without setPoint or switchOn each prediction is written once, without limits, and as JSON unless the node is numeric: add setPoint and failSafe to write a number',
  ]
}

function placeholderWarnings(part: Sensor | Actuator): string[] {
  const { topic = '' } = part.mqtt ?? {}
  const hasLabels = 'format' in part && isCamera(part)
  const [unknown] = UNKNOWN_PLACEHOLDER.exec(hasLabels ? topic.replace('{label}', '') : topic) ?? []
  if (unknown === undefined) return []
  return [`mqtt.topic: ${unknown} is not replaced: use {device}, {node} or, in a sensor, {property}`]
}

function timeZoneWarnings({ timeZone }: Sensor): string[] {
  if (timeZone === undefined) return []
  try {
    new Intl.DateTimeFormat('en', { timeZone })
    return []
  } catch {
    return [`timeZone: ${JSON.stringify(timeZone)} is unknown: use an IANA name, such as Europe/Berlin`]
  }
}

function propertyWarnings({ mqtt, stepSeconds, properties = [] }: Sensor): string[] {
  return properties.flatMap(({ field = '', values = [], aggregate, carryForwardSeconds }, index) => {
    const hasSteps = stepSeconds !== undefined
    // With only two states, the mean is the share of time spent in one state, which the user may want.
    const hasStates = new Set(values.map(({ value }) => value)).size > 2
    const warnings: [boolean, string][] = [
      [
        mqtt !== undefined && field.lastIndexOf('[') > field.lastIndexOf(']'),
        `field: ${JSON.stringify(field)} has an unclosed bracket: write LIST[KEY=VALUE].FIELD`,
      ],
      [
        hasSteps && aggregate === 'Sum' && carryForwardSeconds !== undefined,
        'carryForwardSeconds: with Sum, a carried value is counted again in every empty step: use default 0',
      ],
      [
        hasSteps && aggregate === 'Mean' && hasStates,
        'aggregate: the mean of two states in values can equal a third: use Last',
      ],
    ]
    return warnings.filter(([applies]) => applies).map(([, text]) => `properties[${index}].${text}`)
  })
}

function switchWarnings({ switchOn, switchOff, failSafe }: Actuator, sensor: Sensor | undefined): string[] {
  const warnings: string[] = []
  if (switchOn && switchOn.payload === switchOff?.payload)
    warnings.push(
      'switchOff.payload: equals switchOn.payload, so the device cannot tell them apart: send states, such as ON and OFF',
    )
  const { topic = '' } = sensor?.mqtt ?? {}
  if (failSafe && topic.startsWith('$share/') && !topic.includes('{node}'))
    warnings.push(
      'dataset: its sensor has a shared subscription, so several nodes control each device from partial readings: use {node} instead of $share',
    )
  return warnings
}

/** Warns if two actuators send the same commands to one topic. Different payloads on a topic are fine. */
function conflictWarnings(actuator: Actuator, earlier: readonly Actuator[]): string[] {
  const commandKey = ({ mqtt, dataset, switchOn, setPoint }: Actuator) =>
    mqtt &&
    (switchOn ?? setPoint) &&
    JSON.stringify([
      normalizeBroker(mqtt.address),
      mqtt.topic,
      `${mqtt.topic} ${(switchOn ?? setPoint)?.payload}`.includes('{device}') && dataset,
      (switchOn ?? setPoint)?.payload,
    ])
  const key = commandKey(actuator)
  const rival = key === undefined ? undefined : earlier.find((other) => commandKey(other) === key)
  if (!rival) return []
  return [
    `mqtt.topic: actuator ${rival.name} sends the same commands to this topic, and their repeats overwrite each other: use one actuator per topic`,
  ]
}

function normalizeBroker(address: string): string {
  const [, scheme = '', host = '', port] = ADDRESS.exec(address.toLowerCase()) ?? []
  return `${host === 'localhost' ? '127.0.0.1' : host} ${Number(port ?? DEFAULT_PORTS[scheme])}`
}

/** Whether a sensor's subscription matches an actuator's topic for all device and node names. */
function matches(subscription: string, topic: string): boolean {
  const filter = subscription.replace(/^\$share\/[^/]+\//, '').split('/')
  const levels = topic.split('/')
  // Wildcards do not match a first level that begins with $.
  if (topic.startsWith('$') && filter[0] !== levels[0]) return false
  const isOpen = filter.at(-1) === '#'
  const fixed = isOpen ? filter.slice(0, -1) : filter
  if (isOpen ? levels.length < fixed.length : levels.length !== fixed.length) return false
  return fixed.every((level, index) => WILDCARDS.has(level) || level === levels[index])
}
