// The sensor that init proposes for a broker or server, and how fields become its properties.
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { isMissing } from '#data-readers/table/missing.ts'
import { CollectionConfiguration, type Property, type Sensor } from '#edge-agent/collector/configuration.ts'
import { toPropertyValue } from '#edge-agent/collector/payloads/fields.ts'
import type { Row } from '#edge-agent/collector/row.ts'
import { sanitize } from '#insights/sanitize.ts'
import { tryCall } from '#util/attempt.ts'
import { padColumns } from '#util/text/columns.ts'
import { formatList, truncate } from '#util/text/shorten.ts'
import type { Commented } from '../commented.ts'
import type { Remark, SensorFields } from '../decisions.ts'

export type PropertyFields = NonNullable<SensorFields['properties']>[number]

export interface Field {
  readonly property: PropertyFields
  readonly examples: readonly string[]
  /** The usual time between two values of one device. NaN if it has sent only one. */
  readonly intervalMs: number
  /** Words among its numbers, which the collector drops. */
  readonly strayWords: readonly string[]
  /** Whether the field is a counter: an integer that rose with every message of each device. */
  readonly isCount?: boolean
}

export interface ProposedSensor {
  /** It lacks its name, its Secret and its properties. */
  readonly sensor: Commented<Omit<SensorFields, 'name'>>
  readonly fields: readonly Field[]
  /** As each node's collector would store them. */
  readonly rows: ReadonlyMap<string, readonly Row[]>
  /** Whether the rows' devices have names of their own. */
  readonly hasDevices: boolean
  readonly remarks: readonly Remark[]
}

/** The node of a folder whose topic names none. */
export const ONLY_NODE = 'edge'
/** The limits of a DeviceProfile. */
export const MAX_PROPERTIES = 256
const MAX_WORDS = 64
const MAX_WORD_LENGTH = 128
const MAX_NAME_LENGTH = 55
const RESERVED = ['time', 'device', 'rowid']
const PLAIN: Property = { name: '', scale: 1, offset: 0, aggregate: 'Mean' }
const MAX_SHOWN = 40

/** Returns undefined for what the collector cannot read without a list of words. */
export const toStoredNumber = (value: unknown): number | undefined =>
  tryCall(() => toPropertyValue(PLAIN, value))

/** Whether `text`, the value of an option such as `--label`, is the field's property name or path. */
export const isNamed = ({ property: { name, field } }: Field, text: string | undefined): boolean =>
  text !== undefined && (text === field || toLooseName(text) === toLooseName(name))

/** Returns the settings that a property with these values needs, or undefined if it can store none of them. */
export function describeValues(
  values: readonly unknown[],
): Pick<PropertyFields, 'values' | 'aggregate'> | undefined {
  const numbers = values.flatMap((value) => toStoredNumber(value) ?? [])
  const words = values.flatMap((value) => (typeof value === 'string' && value.trim()) || [])
  if (numbers.length > 0 && 2 * numbers.length >= words.length)
    return numbers.every((number) => number === 0 || number === 1) ? { aggregate: 'Last' } : {}
  const distinct = [...new Set(words)]
  if (
    distinct.length === 0 ||
    distinct.length > MAX_WORDS ||
    distinct.some(({ length }) => length > MAX_WORD_LENGTH)
  )
    return undefined
  return { values: distinct.map((text, value) => ({ text, value })), aggregate: 'Last' }
}

/** Names each field by its short name, or by its long one if the short one repeats. */
export function nameProperties(
  fields: readonly { readonly short: string; readonly long: string }[],
): string[] {
  const clean = (text: string): string =>
    text
      .replaceAll(/[^\p{L}\p{N}_-]+/gu, '_')
      .replaceAll(/^_|_$/g, '')
      .slice(-MAX_NAME_LENGTH)
      .toWellFormed() || 'value'
  const shorts = Map.groupBy(fields, ({ short }) => clean(short).toLowerCase())
  const taken = new Set(RESERVED)
  return fields.map(({ short, long }) => {
    const base = clean(shorts.get(clean(short).toLowerCase())?.length === 1 ? short : long)
    let name = base
    for (let copy = 2; taken.has(name.toLowerCase()); copy++) name = `${base}_${copy}`
    taken.add(name.toLowerCase())
    return name
  })
}

export function sampleValues(
  values: readonly unknown[],
  hasWords: boolean,
): Pick<Field, 'examples' | 'strayWords'> {
  const isStray = (value: unknown): boolean =>
    typeof value === 'string' && !isMissing(value) && toStoredNumber(value) === undefined
  return { examples: listExamples(values), strayWords: hasWords ? [] : listExamples(values.filter(isStray)) }
}

function listExamples(values: readonly unknown[]): string[] {
  const format = (value: unknown): string =>
    typeof value === 'number' ? String(Number(value.toPrecision(6))) : String(value)
  return [...new Set(values.map(format))].slice(0, 3).map((text) => truncate(text, 20))
}

/** Returns the sensor as a collector gets it. */
export function toCollectorSensor(fields: Omit<SensorFields, 'name'>): Sensor {
  const sensor = { name: 'init', retentionSeconds: 2_592_000, maximumBytes: 2 ** 30, ...fields }
  return CollectionConfiguration.parse({ sensors: [sensor] }).sensors[0] as Sensor
}

export function formatSensor({ fields, rows, hasDevices }: ProposedSensor): string {
  const all = [...rows.values()].flat()
  const devices = [...new Set(all.map(({ device }) => device))].sort()
  const formatRate = (ms: number): string =>
    Number.isNaN(ms) ? 'rarely' : `every ${Number((ms / 1000).toPrecision(2))} s`
  const table = fields
    .slice(0, MAX_SHOWN)
    .map(({ property: { name, field = name }, intervalMs, examples }) =>
      [name, truncate(field, 50), formatRate(intervalMs), examples.join(', ')].map(sanitize),
    )
  return [
    sanitize(`Heard ${all.length} rows${hasDevices ? ` of these devices: ${formatList(devices, 12)}` : ''}`),
    ...padColumns([['property', 'field', 'rate', 'examples'], ...table], 2).map((line) => `  ${line}`),
    ...(fields.length > MAX_SHOWN ? [`  and ${fields.length - MAX_SHOWN} more`] : []),
    '',
  ].join('\n')
}
