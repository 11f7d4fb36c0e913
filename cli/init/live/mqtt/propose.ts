// Proposes a sensor for recorded messages, and corrects it until the collector's intake mixes no series. It does no I/O.
import { Intake } from '#edge-agent/collector/intake/intake.ts'
import { TimestampReader } from '#edge-agent/collector/payloads/timestamps.ts'
import type { Row } from '#edge-agent/collector/row.ts'
import { matchesFilter, parseTopicTemplate } from '#edge-agent/collector/topic.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'
import { formatRemarks, note, type Remark, type SensorFields, warn } from '../../decisions.ts'
import type { Request } from '../../settings.ts'
import { toName } from '../../sources.ts'
import { formatCells } from '../../columns/profile.ts'
import { isNamed, type ProposedSensor, ONLY_NODE, toCollectorSensor } from '../sensor.ts'
import { findLayout, type Layout } from './devices.ts'
import { type Observation, proposeFields, shorten } from './fields.ts'
import type { Recording } from './record.ts'
import { type DecodedReading, isValuePath } from './readings.ts'
import {
  type Attempt,
  describeUnseparated,
  refuse,
  selectSeries,
  separate,
  type Separation,
  UNSEPARATED,
} from './separate.ts'
import { findCollisions, findMixes, type Mix, type ReplayedValue } from './series.ts'
import { selectByTopic, type Survey, surveyMessages } from './survey.ts'

type Sensor = Omit<SensorFields, 'name'>

interface Draft extends Attempt {
  readonly proposed: ProposedSensor
  readonly mixes: readonly Mix[]
}

interface Source {
  readonly address: string
  readonly recording: Recording
  readonly survey: Survey
}

/** Each attempt replays all messages, and separates the series of one field. */
const MAX_ATTEMPTS = 8
const MAX_NODES = 100
const ONE_MACHINE = warn('device', 'no level or field names a device', {
  choice: "all messages count as one machine's",
  flag: 'if that is wrong, put {device} into the topic, or name the field with --group',
})
const COMMENTS = {
  device: "This field has the machine's name.",
  timestamp: 'This field has the time of the reading.',
  batch: 'This field has a list of readings.',
  quality:
    'A value is dropped if it has this flag, unless good lists it. The default of good is true, 1, 192 and Good.',
  stepSeconds:
    'The values arrive in separate messages, so a row combines those of one step. carryForwardSeconds holds a value until the next.',
}

export { toFilter } from '../address.ts'

export function proposeForMessages(
  address: string,
  topic: string,
  recording: Recording,
  request: Request,
): ProposedSensor {
  const survey = surveyMessages(topic, recording, request)
  let separation = UNSEPARATED
  for (let attempts = 1; ; attempts++) {
    const draft = draftSensor({ address, recording, survey }, request, separation)
    const { proposed, mixes } = draft
    const sure = mixes.filter(({ isSure }) => isSure)
    const better = attempts < MAX_ATTEMPTS ? separate(sure, draft, survey, request) : undefined
    if (!better && sure[0] && !request.draft) throw refuse(sure[0], draft)
    if (!better)
      return {
        ...proposed,
        remarks: [...proposed.remarks, ...mixes.map((mix) => describeUnseparated(mix, draft))],
      }
    separation = better
  }
}

function draftSensor(
  { address, recording, survey }: Source,
  request: Request,
  separation: Separation,
): Draft {
  const {
    batch,
    clock: { timestamp },
    quality,
  } = survey
  const { label, ignore = [], group = separation.devices.at(-1), given } = request
  const timeZone = given.settings.time?.timeZone
  const layout = findLayout(survey.expanded, { ...survey, label, group })
  const { levels, device } = layout
  const related = selectByTopic(survey.all, levels)
  const isProperty = selectProperties(survey, layout, separation, ignore)
  const observations = observe(related, layout, { isProperty, timestamp, timeZone, separation })
  const fallback = levels.findLast((level) => !/[+#{]/.test(level)) ?? ''
  const { fields, stepSeconds, unusable } = proposeFields(observations, fallback, request)
  checkFields(fields, survey, label)
  const mqtt = { address, topic: levels.join('/') }
  const sensor = {
    mqtt,
    device,
    timestamp,
    timeZone: timestamp && timeZone,
    batch,
    quality: quality.setting,
    stepSeconds,
  }
  const properties = fields.map(({ property }) => property)
  const { rows, values, dropped } = replay({ ...sensor, properties }, recording, listNodes(levels, related))
  const exempt = new Set([device, ...survey.clock.paths, ...quality.paths, ...quality.doubted])
  const isIgnored = fields.map((field) => ignore.some((text) => isNamed(field, text)))
  const options = {
    properties,
    batch,
    isExempt: (path: string) => exempt.has(path) || namesPath(label, path),
    isIgnored: (place: number) => isIgnored[place] === true,
  }
  const hasDevices = device !== undefined || levels.includes('{device}')
  const collisions = findCollisions(values, options).map((place) => properties[place]?.name ?? '')
  const remarks = [
    ...describeLosses(unusable, collisions),
    ...survey.remarks,
    ...(hasDevices ? [] : [ONE_MACHINE]),
    ...layout.remarks,
    ...separation.remarks,
    ...dropped,
  ]
  const proposed = {
    sensor: { fields: sensor, comments: describeSensor(sensor) },
    fields,
    rows,
    hasDevices,
    remarks,
  }
  return { proposed, mixes: findMixes(values, options), layout, fields, observations, separation }
}

/** Whether a flag's value names the field with this path. */
const namesPath = (text: string | undefined, path: string): boolean =>
  text !== undefined && (text === path || toLooseName(text) === toLooseName(shorten(path)))

function selectProperties(
  { paths, isUnnamed, quality }: Survey,
  { levels, device }: Layout,
  { splits, leftOut }: Separation,
  ignore: readonly string[],
): (path: string, level: string | undefined) => boolean {
  const keys = new Set([device, ...[...splits.values()].flat()])
  // `--ignore` must still find a field that has turned out to be a device, a series or a flag.
  const ignored = [...keys, ...quality.paths].filter((path) =>
    ignore.some((text) => namesPath(text, path ?? '')),
  )
  const kept = paths.difference(keys).union(new Set(ignored))
  const isLeftOut = new Set(leftOut)
  return (path, level) =>
    !isLeftOut.has(level ?? path) &&
    (levels.includes('{property}') && isUnnamed ? isValuePath(path) : kept.has(path))
}

function checkFields(
  fields: ProposedSensor['fields'],
  { silence, unborn }: Survey,
  label: string | undefined,
): void {
  if (fields.length === 0) throw new Error(silence)
  if (unborn && label !== undefined && !fields.some((field) => isNamed(field, label)))
    throw new Error(`--label ${label}: init has not heard it; ${formatRemarks([unborn], 'warning').join()}`)
}

function describeLosses(unusable: readonly string[], collisions: readonly string[]): Remark[] {
  const unused = note('fields', `${formatCells(unusable)} are identifiers or free text, or too many`, {
    choice: 'the sensor leaves them out',
  })
  const names = formatCells([...new Set(collisions)])
  const mixed = warn(
    'fields',
    `${collisions.length} times, one message has different values of ${names} for the same device and time`,
    {
      choice: 'the rows may mix several series',
      flag: 'if a field tells them apart, name it with --group',
    },
  )
  return [...(unusable.length > 0 ? [unused] : []), ...(collisions.length > 0 ? [mixed] : [])]
}

interface Observing {
  readonly isProperty: ReturnType<typeof selectProperties>
  readonly timestamp: string | undefined
  readonly timeZone: string | undefined
  readonly separation: Separation
}

function observe(
  readings: readonly DecodedReading[],
  { levels, device }: Layout,
  { isProperty, timestamp = '', timeZone, separation }: Observing,
): Observation[] {
  const reader = new TimestampReader(timeZone)
  const [ofNode = -1, ofDevice = -1, ofProperty = -1] = ['{node}', '{device}', '{property}'].map((word) =>
    levels.indexOf(word),
  )
  return readings.flatMap((reading) => {
    const { context, message, values } = reading
    const own = timestamp === '' ? undefined : reader.read(context.get(timestamp), message.arrivedMs)
    const name = device === undefined ? reading.levels[ofDevice] : context.get(device)
    const level = reading.levels[ofProperty]
    const shared = {
      reading,
      level,
      device: `${reading.levels[ofNode]}/${String(name)}`,
      timeMs: own?.timeMs ?? reading.timeMs ?? message.arrivedMs,
    }
    return [...values].flatMap(([plain, value]) => {
      const keys = separation.splits.get(plain) ?? []
      const path = keys.length > 0 ? selectSeries(reading, plain, keys) : plain
      if (path === undefined || !isProperty(plain, level)) return []
      return {
        ...shared,
        path,
        source: level ?? plain,
        series: keys.map((key) => String(context.get(key))),
        value,
      }
    })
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
): { rows: Map<string, Row[]>; values: ReplayedValue[]; dropped: Remark[] } {
  const sensor = toCollectorSensor(fields)
  const rows = new Map<string, Row[]>()
  const values: ReplayedValue[] = []
  const skipped = nodes.map((node) => {
    const own: Row[] = []
    rows.set(node, own)
    const intake = new Intake(sensor, node, (row, origin) => {
      if (!origin?.replaces) own.push(row)
    })
    const { filter } = parseTopicTemplate(sensor.mqtt?.topic ?? '', node)
    for (const message of messages)
      if (matchesFilter(filter, message.topic))
        intake.take({ ...message, onValue: (value) => values.push({ ...value, node, message }) })
    intake.closeDueSteps(Infinity)
    return intake.skipped
  })
  // A collector would have asked for the births, and the survey counts these messages.
  const counts = formatCounts(sumSkipped(skipped.map(({ unknownAlias: _early, ...others }) => others)))
  return {
    rows,
    values,
    dropped: counts
      ? [warn('messages', `a collector would have dropped these messages or values: ${counts}`)]
      : [],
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
