// Decides which levels of the topic name the node, the device and the property, or which field names the device.
import { isDeviceName } from '#edge-agent/collector/payloads/read.ts'
import { isSparkplugTopic } from '#edge-agent/collector/payloads/sparkplug.ts'
import { formatList } from '#util/text/shorten.ts'
import { type Remark, warn } from '../../decisions.ts'
import { toName } from '../../sources.ts'
import { toStoredNumber } from '../sensor.ts'
import { MOST, type Values } from './roles.ts'
import { type DecodedReading, isInflux } from './readings.ts'

export interface Layout {
  /** The topic's levels, with placeholders. */
  readonly levels: readonly string[]
  /** The field with the device's name. */
  readonly device: string | undefined
  readonly remarks: readonly Remark[]
}

export interface Traffic {
  readonly readings: readonly DecodedReading[]
  readonly context: Values
  /** The paths that may be properties. */
  readonly paths: ReadonlySet<string>
  /** Whether each message has one value, without a name that tells its meaning. */
  readonly isUnnamed: boolean
  readonly label: string | undefined
  /** The value of `--group`. */
  readonly group: string | undefined
}

type Key = (reading: DecodedReading) => unknown

/** A last level that does not tell what the value means. */
const ANY_VALUE = /^(?:value|val|v|state)$/i
const DEVICE_NAME =
  /(?:^|\.)(?:(?:device|dev|machine|asset|equipment|sensor|station|host|serial|sparkplug)[_-]?(?:id|name|no|number|eui)?|(?:unit|client|node|pump|motor)[_-]?(?:id|name|no)|bn)$/i
/** These name a device only if they have several values, each of which repeats. */
const VAGUE_NAME = /(?:^|\.)(?:id|name|source|pump|motor)$/i

/** Replaces # by the levels that most messages have, with + for those that vary, so that a level can name the device. */
export function expandTopic(topic: string, readings: readonly DecodedReading[]): string[] {
  const levels = topic.split('/')
  if (levels.at(-1) !== '#' || readings.some(({ message }) => isSparkplugTopic(message.topic))) return levels
  const [most] = [...Map.groupBy(readings, (each) => each.levels.length).values()].sort(
    (one, other) => other.length - one.length,
  )
  const isConstant = (level: string, at: number): boolean =>
    most?.every((each) => each.levels[at] === level) === true
  return (most?.[0]?.levels ?? []).map((level, at) =>
    at < levels.length - 1 ? (levels[at] ?? '') : isConstant(level, at) ? level : '+',
  )
}

export function findLayout(expanded: readonly string[], traffic: Traffic): Layout {
  const levels = [...expanded]
  const isSparkplug = traffic.context.has('sparkplugId')
  const atLevel =
    (at: number): Key =>
    (each) =>
      each.levels[at]
  const count = (key: Key): number => new Set(traffic.readings.map(key)).size
  const hasKinds = areMeasurementsKinds(traffic)
  const isKind = (at: number): boolean =>
    hasKinds && traffic.readings.every((each) => each.levels[at] === each.context.get('name'))
  const listOpen = (): number[] =>
    [...levels.keys()].filter((at) => !isSparkplug && levels[at] === '+' && !isKind(at))
  const last = listOpen().at(-1) ?? -1
  const namesProperty =
    levels.slice(last + 1).every((level) => ANY_VALUE.test(level)) ||
    listOpen().length > 1 ||
    levels.includes('{device}')
  if (traffic.isUnnamed && last >= 0 && namesProperty && !levels.includes('{property}'))
    levels[last] = '{property}'
  const sharing = listOpen().filter((at) => sharesFields(atLevel(at), traffic, levels.indexOf('{property}')))
  const varying = sharing.filter((at) => count(atLevel(at)) > 1)
  const level = levels.includes('{device}') ? levels.indexOf('{device}') : (varying.at(-1) ?? sharing.at(-1))
  const device = findDeviceField(
    traffic,
    level === undefined ? 0 : count(atLevel(level)),
    levels.includes('{device}'),
  )
  if (device === undefined && level !== undefined) levels[level] = '{device}'
  const getDevice: Key = (each) =>
    device === undefined ? each.levels[level ?? -1] : each.context.get(device)
  // Equal names below different levels are different machines.
  const mixing = varying.filter(
    (at) =>
      levels[at] === '+' &&
      count((each) => `${each.levels[at]}/${String(getDevice(each))}`) > count(getDevice),
  )
  return { device, ...separate(levels, mixing, traffic) }
}

function separate(
  levels: string[],
  [first, ...others]: readonly number[],
  { readings }: Traffic,
): Omit<Layout, 'device'> {
  if (first === undefined) return { levels, remarks: [] }
  const names = [...new Set(readings.map((each) => each.levels[first] ?? ''))]
  const cause = `the same device names occur below ${formatList(names, 5)} in the topic`
  if (others.length > 0 || levels.includes('{node}') || names.some((name) => toName(name, '') !== name))
    throw new Error(
      `--data: ${cause}, so different machines would be mixed and get each other's commands; write one of them into the topic, or mark the machine's level with {device}`,
    )
  return {
    levels: levels.with(first, '{node}'),
    remarks: [warn('topic', cause, { choice: 'these are taken as the names of nodes' })],
  }
}

/**
 * Guesses whether `key` identifies devices. The topics `plant/press1` and `plant/press2` send the same numeric fields,
 * so they are devices. `plant/power` and `plant/heat` send different fields, so they are not.
 */
function sharesFields(key: Key, { readings, paths }: Traffic, propertyLevel = -1): boolean {
  if (new Set(readings.map(key)).size === 1) return true
  const owners = new Map<string, Set<unknown>>()
  for (const each of readings)
    for (const [path, value] of each.values) {
      if (!paths.has(path) || toStoredNumber(value) === undefined) continue
      const name = each.levels[propertyLevel] ?? path
      owners.getOrInsertComputed(name, () => new Set()).add(key(each))
    }
  return 2 * [...owners.values()].filter(({ size }) => size > 1).length >= owners.size
}

/** Whether Influx measurement names are quantities, not machines, as when `heat` arrives with `host=a` and `host=b`. */
function areMeasurementsKinds({ context }: Traffic): boolean {
  return [...context].some(([path, all]) => {
    const lines = path.startsWith('tags.') ? all.filter(({ reading }) => isInflux(reading.entry)) : []
    const byName = Map.groupBy(lines, ({ reading }) => reading.context.get('name'))
    return [...byName.values()].some((own) => own.some(({ value }) => value !== own[0]?.value))
  })
}

/** Whether the field's value names what was measured, like OPC UA's `NodeId`, or `tag` in `{tag: "wear", value: 3}`. */
export function namesQuantities(path: string, context: Values, label: string | undefined): boolean {
  if (path === 'NodeId' && context.has('Value.Value')) return true
  return (
    label !== undefined &&
    !context.has(label) &&
    context.get(path)?.some(({ value }) => value === label) === true
  )
}

export function canNameDevices(
  path: string,
  { context, readings }: Pick<Traffic, 'context' | 'readings'>,
): boolean {
  const all = context.get(path) ?? []
  return (
    all.length >= MOST * readings.length &&
    all.every(
      ({ value }) =>
        (typeof value === 'string' || Number.isInteger(value)) && isDeviceName(String(value).trim()),
    )
  )
}

/** A field wins only if it tells more devices apart than the topic does. */
function findDeviceField(traffic: Traffic, inTopic: number, isMarked: boolean): string | undefined {
  const { context, group, label } = traffic
  if (group !== undefined && (isMarked || !context.has(group)))
    throw new Error(
      `--group ${group}: ${isMarked ? 'the topic already has {device}' : `the messages have only the fields ${formatList([...context.keys()], 20)}`}`,
    )
  if (group !== undefined || isMarked) return group
  const hasKinds = areMeasurementsKinds(traffic)
  const isQuantity = (path: string): boolean =>
    (hasKinds && path === 'name') || namesQuantities(path, context, label)
  const candidates = [...context].flatMap(([path, all]) => {
    if (!(DEVICE_NAME.test(path) || VAGUE_NAME.test(path)) || isQuantity(path)) return []
    const names = [...new Set(all.map(({ value }) => value))]
    const areNames = canNameDevices(path, traffic)
    const repeats =
      names.length > 1 &&
      2 * names.length <= all.length &&
      sharesFields((each) => each.context.get(path), traffic)
    return areNames && names.length > inTopic && (DEVICE_NAME.test(path) || repeats)
      ? { path, size: names.length }
      : []
  })
  return candidates.sort((one, other) => other.size - one.size)[0]?.path
}
