// Proposes a sensor for recorded MQTT messages. It replays them through the collector's code, and refines the sensor
// until no property mixes the values of several series, such as two machines. It does no I/O.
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
import { findMixes, type Mix, type ReplayedValue } from './series.ts'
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

/** The most sensors to try. Each attempt replays all messages, and can separate series by one more field. */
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

export function proposeForMessages(
  address: string,
  topic: string,
  recording: Recording,
  request: Request,
): ProposedSensor {
  const source = { address, recording, survey: surveyMessages(topic, recording, request) }
  const hasRows = ({ proposed }: Draft): boolean =>
    [...proposed.rows.values()].some(({ length }) => length > 0)
  let draft = draftSensor(source, request, UNSEPARATED)
  for (let attempts = 1; attempts < MAX_ATTEMPTS; attempts++) {
    const sure = draft.mixes.filter(({ isSure }) => isSure)
    const separation = separate(sure, draft, source.survey, request)
    const next = separation && draftSensor(source, request, separation)
    // Reject a refined sensor that stores no rows. Such a sensor mixes no series, but is useless.
    if (!next || (hasRows(draft) && !hasRows(next))) break
    draft = next
  }
  const { proposed, mixes } = draft
  const mixed = mixes.find(({ isSure }) => isSure)
  if (mixed && !request.draft) throw refuse(mixed, draft)
  return {
    ...proposed,
    remarks: [...proposed.remarks, ...mixes.map((mix) => describeUnseparated(mix, draft))],
  }
}

function draftSensor(
  { address, recording, survey }: Source,
  request: Request,
  separation: Separation,
): Draft {
  const { clock, quality } = survey
  const { timestamp } = clock
  // A path such as `[line=a].heat` works on a JSON array only if `batch: .` makes each element its own reading.
  const isList =
    separation.splits.size > 0 && survey.readings.some(({ entry }) => Array.isArray(entry.envelope))
  const batch = survey.batch ?? (isList ? '.' : undefined)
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
  const sensor = {
    mqtt: { address, topic: levels.join('/') },
    device,
    timestamp,
    timeZone: timestamp && timeZone,
    batch,
    quality: quality.setting,
    stepSeconds,
  }
  const properties = fields.map(({ property }) => property)
  const nodes = listNodes(levels, related)
  const judged = replay({ ...sensor, properties }, recording, nodes)
  const starved = 'badQuality' in judged.skipped ? listStarved(fields, judged.values, label) : []
  const { rows, values } =
    starved.length > 0 ? replay({ ...sensor, properties, quality: undefined }, recording, nodes) : judged
  const exempt = new Set([device, ...clock.paths, ...quality.paths, ...quality.doubted])
  const isIgnored = fields.map((field) => ignore.some((text) => isNamed(field, text)))
  const options = {
    properties,
    batch,
    isExempt: (path: string) => exempt.has(path) || namesPath(label, path),
    isIgnored: (place: number) => isIgnored[place] === true,
  }
  const hasDevices = device !== undefined || levels.includes('{device}')
  const { mixes, collisions } = findMixes(values, options)
  const remarks = [
    ...describeLosses({ unusable, collisions, starved }, formatCounts(judged.skipped)),
    ...survey.remarks,
    ...(hasDevices ? [] : [ONE_MACHINE]),
    ...layout.remarks,
    ...separation.remarks,
  ]
  const proposed = {
    sensor: { fields: sensor, comments: describeSensor(sensor) },
    fields,
    rows,
    hasDevices,
    remarks,
  }
  return { proposed, mixes, layout, fields, observations, separation }
}

/** Whether `text`, the value of an option such as `--ignore`, names the field with this path. */
const namesPath = (text: string | undefined, path: string): boolean =>
  text !== undefined && (text === path || toLooseName(text) === toLooseName(shorten(path)))

function selectProperties(
  { paths, isUnnamed, quality }: Survey,
  { levels, device }: Layout,
  { splits, leftOut }: Separation,
  ignore: readonly string[],
): (path: string, level: string | undefined) => boolean {
  const keys = new Set([device, ...[...splits.values()].flat()])
  // Device, series and quality fields normally get no column. Keep those named in `--ignore`, which looks for a column.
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

/** Returns the label if it got no good value, and all numeric inputs if no numeric input got a good value. */
function listStarved(
  fields: ProposedSensor['fields'],
  values: readonly ReplayedValue[],
  label: string | undefined,
): string[] {
  const stored = new Set(values.map(({ place }) => fields[place]))
  const inputs = fields.filter((field) => !isNamed(field, label) && !field.property.values)
  return [fields.filter((field) => isNamed(field, label)), inputs]
    .flatMap((own) => (own.some((field) => stored.has(field)) ? [] : own))
    .map(({ property }) => property.name)
}

function describeLosses(
  { unusable, collisions, starved }: Record<'unusable' | 'collisions' | 'starved', readonly string[]>,
  dropped: string,
): Remark[] {
  return [
    unusable.length > 0 &&
      note('fields', `${formatCells(unusable)} are identifiers or free text, or too many`, {
        choice: 'the sensor leaves them out',
      }),
    collisions.length > 0 &&
      warn('fields', `different values of ${formatCells(collisions)} arrive together for one device`, {
        choice: 'the rows may mix several series',
        flag: 'if a field tells them apart, name it with --group',
      }),
    starved.length > 0 &&
      warn('quality', `no value of ${formatCells(starved)} was good while init listened`, {
        choice: 'its guesses rest on bad values, which the sensor will drop',
        flag: 'start again when the values are good',
      }),
    dropped !== '' && warn('messages', `a collector would have dropped these messages or values: ${dropped}`),
  ].filter((remark) => remark !== false)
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
): { rows: Map<string, Row[]>; values: ReplayedValue[]; skipped: Record<string, number> } {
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
  // Do not count unknown Sparkplug aliases as skipped, because a real collector would request the metrics' names.
  return { rows, values, skipped: sumSkipped(skipped.map(({ unknownAlias: _early, ...others }) => others)) }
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
    ...(sensor.batch === '.' && { batch: 'The message itself is a list of readings.' }),
  }
}
