// Decodes messages with the collector's decoders, and lists the fields of each reading by the paths that a sensor uses.
import type { Entry } from '#edge-agent/collector/payloads/decoder.ts'
import { findFields, getField, hasFields, PayloadError } from '#edge-agent/collector/payloads/fields.ts'
import { createDecoder } from '#edge-agent/collector/payloads/formats.ts'
import { parseJson } from '#edge-agent/collector/payloads/json.ts'
import { isSenml } from '#edge-agent/collector/payloads/senml.ts'
import { decodePayload, type Metric } from '#edge-agent/collector/payloads/sparkplug-protobuf.ts'
import { isSparkplugTopic } from '#edge-agent/collector/payloads/sparkplug.ts'
import type { ReceivedMessage } from '#edge-agent/collector/sources/source.ts'
import { increment } from '#federation/metrics/statistics/statistic.ts'
import { tryCall } from '#util/attempt.ts'
import { MAX_PROPERTIES, toCollectorSensor, toStoredNumber } from '../sensor.ts'

/** One reading. A single value has the path ''. */
export interface DecodedReading {
  readonly message: ReceivedMessage
  readonly entry: Entry
  readonly levels: readonly string[]
  readonly timeMs: number | undefined
  /** The fields that may be properties. */
  readonly values: ReadonlyMap<string, unknown>
  /** These and the fields around them, which may have the device, the time or the quality. */
  readonly context: ReadonlyMap<string, unknown>
}

export interface DecodedReadings {
  readonly all: readonly DecodedReading[]
  readonly batch: string | undefined
  /** How often something was left out, by the reason. */
  readonly omitted: Map<string, number>
  /** The number of Sparkplug messages that were unreadable because no birth message had declared their aliases. */
  readonly early: number
}

const LIMITS = { depth: 8, list: 32, path: 256, fields: 1000, total: 1_000_000 }
const NAME_KEYS = ['id', 'name', 'tag', 'resourceName', 'key']
export const VALUE_KEYS = ['v', 'value', 'val', 'Value']
const SPARKPLUG_CONTROL = /^(?:bdSeq$|(?:Node Control|Device Control|Properties)\/)/

export const isValuePath = (path: string): boolean => path === '' || VALUE_KEYS.includes(path)

export function decodeReadings(messages: readonly ReceivedMessage[]): DecodedReadings {
  const omitted = new Map<string, number>()
  const contents = messages.map(({ payload }) => parseJson(new TextDecoder().decode(payload)))
  const batch = findBatch(contents)
  let early = 0
  const decode = createProbe(messages, contents, batch, (reason, detail) => {
    if (reason === 'unknownAlias') early += 1
    else increment(omitted, detail)
  })
  const omit = (reason: string): void => increment(omitted, reason)
  const all: DecodedReading[] = []
  let total = 0
  for (const message of messages) {
    const levels = message.topic.split('/')
    let shared: Map<string, unknown> | undefined
    for (const entry of decode(message).filter(({ isDeath }) => !isDeath)) {
      if (total > LIMITS.total) break
      shared ??= flattenEnvelope(entry, batch)
      const own = flatten(withoutCopies(entry), omit)
      total += 1 + own.size + shared.size
      all.push({
        message,
        entry,
        levels,
        timeMs: entry.timeMs,
        values: findNamedValue(entry) ?? own,
        context: new Map([...shared, ...own]),
      })
    }
    if (total > LIMITS.total) omit('a message came after more fields than init examines')
  }
  return { all, batch, omitted, early }
}

/** Returns the fields that a message's readings share, such as `site` in `{site: "a", metrics: […]}`. */
const flattenEnvelope = ({ envelope = {} }: Entry, batch = 'metrics'): Map<string, unknown> =>
  Array.isArray(envelope) ? new Map<string, unknown>() : flatten(envelope, () => undefined, batch)

/** Returns a function that lists a reading's fields, including those that its message shares. It caches the lists. */
export function createFieldLister(batch: string | undefined): (entry: Entry) => ReadonlyMap<string, unknown> {
  const known = new Map<unknown, Map<string, unknown>>()
  const remember = (key: unknown, list: () => Map<string, unknown>): Map<string, unknown> =>
    known.getOrInsertComputed(key, list)
  return (entry) =>
    remember(entry, () => {
      const shared = remember(entry.envelope, () => flattenEnvelope(entry, batch))
      return new Map([...shared, ...flatten(withoutCopies(entry), () => undefined)])
    })
}

/** SenML and Sparkplug B yield only the values whose names the sensor lists. */
function createProbe(
  messages: readonly ReceivedMessage[],
  contents: readonly unknown[],
  batch: string | undefined,
  skip: (reason: string, detail: string) => void,
): (message: ReceivedMessage) => Entry[] {
  const ofMetrics = messages
    .filter(({ topic }) => isSparkplugTopic(topic))
    .flatMap(({ payload }) => listMetrics(tryCall(() => decodePayload(payload).metrics) ?? []))
  const ofPacks = contents
    .flatMap((content) => (isSenml(content) ? (content as unknown[]) : []))
    .map((each) => getField(each, 'n') ?? getField(each, 'bn'))
  const names = [...new Set([...ofMetrics, ...ofPacks])].filter(
    (name): name is string =>
      typeof name === 'string' && name !== '' && name.length <= LIMITS.path && !SPARKPLUG_CONTROL.test(name),
  )
  if (names.length > MAX_PROPERTIES)
    skip('', `there are more than the ${MAX_PROPERTIES} properties of a sensor`)
  const properties = [...names.slice(0, MAX_PROPERTIES - 1), '\0'].map((field, at) => ({
    name: `p${at}`,
    field,
  }))
  const decode = createDecoder({ sensor: toCollectorSensor({ properties, batch, device: 'bn' }), skip })
  return (message) => {
    try {
      return decode(message)
    } catch (error) {
      if (!(error instanceof PayloadError)) throw error
      skip(error.reason, error.message)
      return []
    }
  }
}

function listMetrics(metrics: readonly Metric[], prefix = ''): string[] {
  return metrics.flatMap(({ name, members }) => {
    if (!name) return []
    return members ? listMetrics(members, `${prefix}${name}/`) : prefix + name
  })
}

/** Returns the field that has a list of readings in most messages. */
function findBatch(contents: readonly unknown[]): string | undefined {
  const objects = contents.filter(
    (content): content is object => hasFields(content) && !Array.isArray(content),
  )
  const found = objects.flatMap((content) => {
    const fields = Object.entries(content)
    const [key, list] =
      fields.find(([, value]) => Array.isArray(value) && hasFields(value[0]) && !Array.isArray(value[0])) ??
      []
    if (key === undefined || key.length > LIMITS.path) return []
    // A list beside readings holds something else, such as the gateways that have received the message.
    const hasOwnReadings = [...flatten(content, () => undefined, key)].some(
      ([name, value]) => !/time|^ts$|id$|seq|count/i.test(name) && toStoredNumber(value) !== undefined,
    )
    return hasOwnReadings && !findNamedValue({ content: (list as unknown[])[0], envelope: content })
      ? []
      : [key]
  })
  const [most] = [...Map.groupBy(found, String).values()].sort((one, other) => other.length - one.length)
  return most && 2 * most.length > objects.length ? most[0] : undefined
}

/** An entry of a list such as Kepware's has the name of its value in another field. */
function findNamedValue({ content, envelope }: Entry): Map<string, unknown> | undefined {
  const nameKey = NAME_KEYS.find((key) => typeof getField(content, key) === 'string')
  const valueKey = VALUE_KEYS.find((key) => getField(content, key) !== undefined)
  if (envelope === undefined || !nameKey || !valueKey) return undefined
  const path = `[${nameKey}=${getField(content, nameKey) as string}].${valueKey}`
  const [value] = path.length <= LIMITS.path ? findFields(content, path) : []
  return value === undefined || hasFields(value) ? undefined : new Map([[path, value]])
}

/** Whether the entry is Influx line protocol or Telegraf's JSON, which decode to the same structure. */
export const isInflux = ({ content }: Entry): boolean =>
  hasFields(getField(content, 'fields')) && hasFields(getField(content, 'tags'))

/** Whether the entry is SenML or Sparkplug B, in which every field is a measurement and none is metadata. */
export const hasOnlyValues = (entry: Entry): boolean => entry.getOrigin !== undefined && !isInflux(entry)

/** A line of Influx has each field under two paths. */
function withoutCopies({ content, getOrigin }: Entry): unknown {
  if (!getOrigin || !hasFields(getField(content, 'fields'))) return content
  return { ...(content as object), fields: undefined, timestamp: undefined }
}

function flatten(content: unknown, omit: (reason: string) => void, except?: string): Map<string, unknown> {
  if (!hasFields(content)) return new Map([['', content]])
  const fields = new Map<string, unknown>()
  const visit = (value: unknown, path: string, depth: number): void => {
    if (value === undefined || path === except) return
    const problem =
      findProblem(value, path, depth) ??
      (fields.size >= LIMITS.fields ? `a reading has more than ${LIMITS.fields} fields` : undefined)
    if (problem !== undefined) omit(problem)
    else if (isEmptyStatus(value, path)) fields.set(path, null)
    else if (hasFields(value))
      for (const [key, inner] of Object.entries(value))
        visit(inner, depth === 0 ? key : `${path}.${key}`, depth + 1)
    else if (path !== '' && Object.is(findFields(content, path)[0], value)) fields.set(path, value)
    else omit('no path can address a field, because its name is empty or has dots')
  }
  visit(content, '', 0)
  return fields
}

/** Whether the value is `Status: {}` or `StatusCode: {}`, which means "good" in OPC UA. */
const isEmptyStatus = (value: unknown, path: string): boolean =>
  /(?:^|\.)Status(?:Code)?$/.test(path) && hasFields(value) && Object.keys(value).length === 0

function findProblem(value: unknown, path: string, depth: number): string | undefined {
  if (path.length > LIMITS.path) return `the path of a field has more than ${LIMITS.path} characters`
  if (/\p{Cs}/u.test(path)) return 'the name of a field is not valid Unicode'
  if (depth > LIMITS.depth) return `a field is nested more than ${LIMITS.depth} levels deep`
  return Array.isArray(value) && value.length > LIMITS.list
    ? `a list has more than ${LIMITS.list} elements`
    : undefined
}
