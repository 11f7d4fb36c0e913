// Proposes a sensor for recorded messages, and runs the collector's intake on them. It does no I/O.
import { Intake } from '#edge-agent/collector/intake/intake.ts'
import { TimestampReader } from '#edge-agent/collector/payloads/timestamps.ts'
import type { Row } from '#edge-agent/collector/row.ts'
import { matchesFilter, parseTopicTemplate } from '#edge-agent/collector/topic.ts'
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'
import { formatClauses } from '#util/text/shorten.ts'
import { formatCells } from '../../columns/profile.ts'
import type { SensorFields } from '../../decisions.ts'
import type { Request } from '../../settings.ts'
import { toName } from '../../sources.ts'
import { ONLY_NODE, type ProposedSensor, toCollectorSensor, toStoredNumber } from '../sensor.ts'
import { DEVICE_NAME, expandTopic, findLayout, type Layout } from './devices.ts'
import { type Observation, proposeFields } from './fields.ts'
import { type DecodedReading, decodeReadings, VALUE_KEYS } from './readings.ts'
import type { Recording } from './record.ts'
import { findClock, findQuality, groupByPath, type Values } from './roles.ts'

type Sensor = Omit<SensorFields, 'name'>

const COUNTER = /(?:^|\.)(?:fCnt|seq|sequence|msg_?id|message_?id)$/i
const MAX_NODES = 100
const ONE_MACHINE =
  "no level or field names a device, so all messages count as one machine's; if that is wrong, put {device} into the topic, or name the field with --group"
const COMMENTS = {
  device: "This field has the machine's name.",
  timestamp: 'This field has the time of the reading.',
  batch: 'This field has a list of readings.',
  quality: 'A value is dropped if this flag is not true, 1, 192 or Good.',
  stepSeconds:
    'The values arrive in separate messages, so a row combines those of one step. carryForwardSeconds holds a value until the next.',
}

/** Placeholders match any level, and a shared subscription would take messages from the group's other members. */
export const toFilter = (topic: string): string => parseTopicTemplate(withoutShare(topic), '+').filter
const withoutShare = (topic: string): string => topic.replace(/^\$share\/[^/]+\//, '')

export function proposeForMessages(
  address: string,
  topic: string,
  recording: Recording,
  request: Request,
): ProposedSensor {
  const { time: { timeZone } = {} } = request.given.settings
  const { all, batch, omitted } = decodeReadings(recording.messages)
  const problems = [
    ...recording.warnings,
    ...[...omitted].map(([reason, count]) => `${count} times, ${reason}`),
  ]
  const numeric = all.filter(({ values }) =>
    [...values.values()].some((value) => toStoredNumber(value) !== undefined),
  )
  if (numeric.length === 0) throw explainSilence(topic, recording.messages.length, problems)
  const expanded = expandTopic(withoutShare(topic), numeric)
  const readings = selectByTopic(numeric, expanded)
  const context = groupByPath(readings, 'context')
  const clock = findClock(context, readings.length, timeZone)
  const quality = findQuality(context, [request.label, ...(request.ignore ?? [])])
  const paths = new Set(groupByPath(readings, 'values').keys()).difference(
    new Set([...clock.paths, ...quality.paths]),
  )
  const isUnnamed = areUnnamed(paths, context)
  const layout = findLayout(expanded, { readings, context, paths, isUnnamed, group: request.group })
  const { levels, device } = layout
  const related = selectByTopic(all, levels)
  const identifiers = [...paths].filter(
    (path) => path === device || (path !== request.label && (DEVICE_NAME.test(path) || COUNTER.test(path))),
  )
  const isProperty = (path: string): boolean =>
    levels.includes('{property}') && isUnnamed
      ? isValuePath(path)
      : paths.has(path) && !identifiers.includes(path)
  const observations = observe(related, layout, { isProperty, timestamp: clock.timestamp, timeZone })
  const { fields, stepSeconds, unusable } = proposeFields(
    observations,
    levels.findLast((level) => !/[+#{]/.test(level)) ?? '',
    request,
  )
  if (fields.length === 0) throw explainSilence(topic, recording.messages.length, problems)
  const { timestamp } = clock
  const sensor = {
    mqtt: { address, topic: levels.join('/') },
    device,
    timestamp,
    timeZone: timestamp && timeZone,
    batch,
    quality: quality.field === undefined ? undefined : { field: quality.field },
    stepSeconds,
  }
  const { rows, dropped } = replay(
    { ...sensor, properties: fields.map(({ property }) => property) },
    recording,
    listNodes(levels, related),
  )
  const hasDevices = device !== undefined || levels.includes('{device}')
  const others = numeric.length - readings.length
  return {
    sensor: { fields: sensor, comments: describeSensor(sensor) },
    fields,
    rows,
    hasDevices,
    notes: listNotes(topic, [...unusable, ...identifiers.filter((path) => path !== device)], quality.field),
    warnings: [
      ...(problems.length > 0 ? [`not everything was read: ${formatClauses(problems, 5)}`] : []),
      ...(others > 0
        ? [`${others} readings have a topic of another depth than ${sensor.mqtt.topic}, and are left out`]
        : []),
      ...(hasDevices ? [] : [ONE_MACHINE]),
      ...clock.warnings,
      ...layout.warnings,
      ...dropped,
    ],
  }
}

function selectByTopic(readings: readonly DecodedReading[], levels: readonly string[]): DecodedReading[] {
  const filter = toFilter(levels.join('/'))
  return readings.filter(({ message }) => matchesFilter(filter, message.topic))
}

function listNotes(topic: string, unused: readonly string[], quality: string | undefined): string[] {
  return [
    ...(unused.length > 0
      ? [`the sensor leaves out ${formatCells(unused)}: they are identifiers or free text, or too many`]
      : []),
    ...(quality === undefined
      ? []
      : [`a value is dropped unless its flag ${quality} is good; --ignore ${quality} keeps all`]),
    ...(topic === withoutShare(topic)
      ? []
      : ['the sensor has no $share, because each node needs all messages of its machines']),
  ]
}

const isValuePath = (path: string): boolean => path === '' || VALUE_KEYS.includes(path)

/** Words beside the value, such as its unit, do not count. */
function areUnnamed(paths: ReadonlySet<string>, context: Values): boolean {
  const numeric = [...paths].filter(
    (path) => isValuePath(path) || toStoredNumber(context.get(path)?.[0]?.value) !== undefined,
  )
  return numeric.length > 0 && numeric.every(isValuePath)
}

function explainSilence(topic: string, messages: number, problems: readonly string[]): Error {
  const cause =
    messages === 0 && problems.length === 0
      ? `no message arrived on ${topic}; check the topic and that the login may read it, or raise --listen`
      : `no message on ${topic} has a number that a collector can read`
  return new Error(`--data: ${[cause, ...problems.slice(0, 5)].join('; ')}`)
}

function observe(
  readings: readonly DecodedReading[],
  { levels, device }: Layout,
  {
    isProperty,
    timestamp = '',
    timeZone,
  }: { isProperty: (path: string) => boolean; timestamp: string | undefined; timeZone: string | undefined },
): Observation[] {
  const reader = new TimestampReader(timeZone)
  const [ofNode = -1, ofDevice = -1, ofProperty = -1] = ['{node}', '{device}', '{property}'].map((word) =>
    levels.indexOf(word),
  )
  return readings.flatMap((reading) => {
    const { context, message, values } = reading
    const own = timestamp === '' ? undefined : reader.read(context.get(timestamp), message.arrivedMs)
    const name = device === undefined ? reading.levels[ofDevice] : context.get(device)
    const shared = {
      reading,
      level: reading.levels[ofProperty],
      device: `${reading.levels[ofNode]}/${String(name)}`,
      timeMs: own?.timeMs ?? reading.timeMs ?? message.arrivedMs,
    }
    return [...values].flatMap(([path, value]) => (isProperty(path) ? { ...shared, path, value } : []))
  })
}

function listNodes(levels: readonly string[], readings: readonly DecodedReading[]): string[] {
  const at = levels.indexOf('{node}')
  const names = at < 0 ? [ONLY_NODE] : [...new Set(readings.map((each) => each.levels[at] ?? ''))].sort()
  const invalid = names.filter((name) => toName(name, '-') !== name)
  if (invalid.length === 0 && names.length <= MAX_NODES) return names
  throw new Error(
    `--data: {node} must match at most ${MAX_NODES} names of lower-case letters, digits and -, but matches ${formatCells(invalid.length > 0 ? invalid : names)}; use + instead`,
  )
}

function replay(
  fields: Sensor,
  { messages }: Recording,
  nodes: readonly string[],
): { rows: Map<string, Row[]>; dropped: string[] } {
  const sensor = toCollectorSensor(fields)
  const rows = new Map<string, Row[]>()
  const skipped = nodes.map((node) => {
    const own: Row[] = []
    rows.set(node, own)
    const intake = new Intake(sensor, node, (row, origin) => {
      if (!origin?.replaces) own.push(row)
    })
    const { filter } = parseTopicTemplate(sensor.mqtt?.topic ?? '', node)
    for (const message of messages) if (matchesFilter(filter, message.topic)) intake.take(message)
    intake.closeDueSteps(Infinity)
    return intake.skipped
  })
  const counts = formatCounts(sumSkipped(skipped))
  return {
    rows,
    dropped: counts ? [`a collector would have dropped these messages or values: ${counts}`] : [],
  }
}

function describeSensor(sensor: Sensor): Record<string, string> {
  const { topic = '' } = sensor.mqtt ?? {}
  const nodes = topic.includes('{node}')
    ? 'Each node reads the topics with its own name, so the nodes of a cluster need these names.'
    : 'Every node that nodeSelector matches reads and commands all machines. Select one node, or put {node} into the topic.'
  const set = Object.entries(COMMENTS).filter(
    ([field]) => sensor[field as keyof typeof COMMENTS] !== undefined,
  )
  return {
    'mqtt.topic': `${topic.includes('{device}') ? "{device} is the machine's name. " : ''}${nodes}`,
    ...Object.fromEntries(set),
  }
}
