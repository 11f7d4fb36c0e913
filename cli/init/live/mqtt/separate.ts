// Keeps one property from mixing several series, such as the temperatures of lines a and b. If each line reports the
// label to predict, the lines become two devices. Otherwise, each line's temperature becomes its own property.
import { findFields } from '#edge-agent/collector/payloads/fields.ts'
import { formatCells } from '../../columns/profile.ts'
import { formatRemarks, note, type Remark, warn } from '../../decisions.ts'
import type { Request } from '../../settings.ts'
import { isNamed } from '../sensor.ts'
import { canNameDevices, type Layout } from './devices.ts'
import { hasNoName, type MessageField, type Observation } from './fields.ts'
import { type DecodedReading, hasOnlyValues } from './readings.ts'
import type { Mix } from './series.ts'
import type { Survey } from './survey.ts'

export interface Separation {
  /** The fields that have been tried for identifying the device. The sensor uses the last one. */
  readonly devices: readonly string[]
  /** The properties to split, and by which fields. `heat` → `['line']` gives one `heat` property for each line. */
  readonly splits: ReadonlyMap<string, readonly string[]>
  /** The source paths of the properties that the sensor omits, mostly because their series cannot be separated. */
  readonly leftOut: readonly string[]
  readonly remarks: readonly Remark[]
}

export interface Attempt {
  readonly layout: Layout
  readonly fields: readonly MessageField[]
  readonly observations: readonly Observation[]
  readonly separation: Separation
}

export const UNSEPARATED: Separation = { devices: [], splits: new Map(), leftOut: [], remarks: [] }
const MAX_PATH_LENGTH = 256

/** Returns a path such as `[line=a].heat` that selects this reading's series, or undefined if no path can. */
export function selectSeries(
  { entry, context }: DecodedReading,
  path: string,
  keys: readonly string[],
): string | undefined {
  if (hasOnlyValues(entry)) return keys.join() === 'bn' ? entry.getOrigin?.(path)?.id : undefined
  const selected = `${keys.map((key) => `[${key}=${String(context.get(key))}].`).join('')}${path}`
  return selected.length <= MAX_PATH_LENGTH && findFields(entry.content, selected).length === 1
    ? selected
    : undefined
}

/** Extends the attempt's separation to resolve one of `mixes`. Returns undefined if none can be resolved. */
export function separate(
  mixes: readonly Mix[],
  attempt: Attempt,
  survey: Survey,
  request: Request,
): Separation | undefined {
  const { fields, separation } = attempt
  const hasLabel = (mix: Mix): boolean =>
    listMixed(mix, fields).some((field) => isNamed(field, request.label))
  const inputs = (own: readonly MessageField[]): number =>
    own.filter((field) => !field.property.values && !isNamed(field, request.label)).length
  const isMinor = (mix: Mix): boolean => 2 * inputs(listMixed(mix, fields)) < inputs(fields)
  const isMachine = (mix: Mix): boolean =>
    request.label === undefined
      ? mix.kind !== 'name' &&
        !isMinor(mix) &&
        determines(mix.key, attempt.observations, ({ device }) => device) &&
        !listMixed(mix, fields).some(hasNoName)
      : hasLabel(mix)
  const isFree = request.group === undefined && !survey.expanded.includes('{device}')
  const device = mixes.find(
    (mix) =>
      isFree && isMachine(mix) && !separation.devices.includes(mix.key) && canNameDevices(mix.key, survey),
  )
  if (device) {
    const remark = note(device.key, describeMix(device, fields), {
      choice: 'that field names the device',
      flag: '--group names another',
    })
    return { ...UNSEPARATED, devices: [...separation.devices, device.key], remarks: [remark] }
  }
  const others = mixes.filter((mix) => !hasLabel(mix))
  // The field's values become part of property names, so prefer readable ones: measurement names, then short texts.
  const rank = ({ kind, texts }: Mix): number =>
    kind === 'name' ? 0 : kind === 'integer' ? MAX_PATH_LENGTH : ([...texts][0]?.length ?? 0)
  const split = others.toSorted((one, other) => rank(one) - rank(other)).find((mix) => canSplit(mix, attempt))
  if (split) return withSplit(split, attempt)
  const minor = others.find(isMinor)
  return minor && withoutMixed(minor, attempt)
}

const listMixed = ({ places }: Mix, fields: readonly MessageField[]): MessageField[] =>
  fields.filter((_, at) => places.has(at))

/** Whether the field `key` determines the result of `get`, as a line's name may determine its unit of measurement. */
function determines(
  key: string,
  observations: readonly Observation[],
  get: (each: Observation) => unknown,
): boolean {
  const groups = Map.groupBy(observations, ({ reading }) => reading.context.get(key))
  return [...groups.values()].every((own) => new Set(own.map(get)).size === 1)
}

function canSplit(mix: Mix, { fields, observations, separation: { splits } }: Attempt): boolean {
  const sources = new Set(listMixed(mix, fields).map(({ source }) => source))
  const isSelectable = ({ reading, source, level }: Observation): boolean => {
    const keys = splits.get(source) ?? []
    return (
      level === undefined &&
      !keys.includes(mix.key) &&
      selectSeries(reading, source, [...keys, mix.key]) !== undefined
    )
  }
  return mix.kind !== 'level' && observations.every((each) => !sources.has(each.source) || isSelectable(each))
}

function withSplit(mix: Mix, { fields, observations, separation }: Attempt): Separation {
  const splits = new Map(separation.splits)
  const bySource = Map.groupBy(observations, ({ source }) => source)
  const mixed = listMixed(mix, fields)
  for (const { source } of mixed) splits.set(source, [...(separation.splits.get(source) ?? []), mix.key])
  // Leave out text fields that are constant within each series, such as a unit. They would carry no information.
  const words = mixed.flatMap(({ property, source }) =>
    property.values &&
    source !== mix.key &&
    determines(mix.key, bySource.get(source) ?? [], ({ value }) => value)
      ? source
      : [],
  )
  const remark = note(mix.key, describeMix(mix, fields), {
    choice: `each series has its own property${words.length > 0 ? `, except for its constant ${formatCells(words)}` : ''}`,
    flag: `if these are machines, add --group ${mix.key}`,
  })
  return {
    ...separation,
    splits,
    leftOut: [...separation.leftOut, ...words],
    remarks: [...separation.remarks, remark],
  }
}

function withoutMixed(mix: Mix, attempt: Attempt): Separation {
  const { fields, separation } = attempt
  const remark = warn(mix.key, describeMix(mix, fields), {
    choice: 'the sensor leaves them out',
    flag: findRemedy(mix, attempt),
  })
  const leftOut = [...separation.leftOut, ...listMixed(mix, fields).map(({ source }) => source)]
  return { ...separation, leftOut, remarks: [...separation.remarks, remark] }
}

function describeMix(mix: Mix, fields: readonly MessageField[], verb = 'belong'): string {
  const names = listMixed(mix, fields).flatMap(({ property, source }) =>
    source === mix.key ? [] : property.name,
  )
  const key = mix.kind === 'level' ? `level ${mix.key} of the topic` : `field ${mix.key}`
  return `the values of ${formatCells(names.length > 0 ? names : [mix.key])} ${verb} to several series, which differ in ${key} (${formatCells([...mix.texts])})`
}

function findRemedy({ kind, key }: Mix, { layout: { device, levels } }: Attempt): string {
  if (kind === 'level') return "write one of these into the topic, or mark the machine's level with {device}"
  const current = device === undefined ? levels.includes('{device}') && 'the topic' : `field ${device}`
  return current
    ? `${current} already names the device, and only one field or level can: listen to a topic with one machine, or publish one name for each series`
    : `to name the devices, field ${key} must be in each reading, without /, + and #: change that, or listen to a topic with one series`
}

export function describeUnseparated(mix: Mix, attempt: Attempt): Remark {
  const { fields } = attempt
  return mix.isSure
    ? warn(mix.key, describeMix(mix, fields), {
        choice: 'the rows would mix them',
        flag: findRemedy(mix, attempt),
      })
    : warn(mix.key, describeMix(mix, fields, 'may belong'), {
        choice: 'the rows may mix them',
        flag: `init takes the field for a state; if it names machines, add --group ${mix.key}`,
      })
}

export function refuse(mix: Mix, attempt: Attempt): Error {
  const [problem] = formatRemarks([describeUnseparated(mix, attempt)], 'warning')
  return new Error(
    `--data: ${problem}. Otherwise leave an input out with --ignore, or add --draft and edit the sensor's properties`,
  )
}
