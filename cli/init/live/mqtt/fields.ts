// Turns the fields of the messages into properties, and proposes steps and held values if they arrive separately.
import { listSteps } from '#data-readers/cells/table.ts'
import { isSparkplugTopic } from '#edge-agent/collector/payloads/sparkplug.ts'
import { getQuantile } from '../../columns/order.ts'
import type { Request } from '../../settings.ts'
import {
  describeValues,
  type Field,
  MAX_PROPERTIES,
  nameProperties,
  sampleValues,
  toStoredNumber,
} from '../sensor.ts'
import { type DecodedReading, isValuePath, VALUE_KEYS } from './readings.ts'
import { MOST } from './roles.ts'

export interface Observation {
  readonly path: string
  /** The topic level or path that the value comes from, without selectors such as `[line=a]`. */
  readonly source: string
  /** The values in the path's selectors, such as `a` for `[line=a]`. */
  readonly series: readonly string[]
  /** The level of the topic that names the property. */
  readonly level: string | undefined
  readonly value: unknown
  readonly device: string
  readonly timeMs: number
  readonly reading: DecodedReading
}

export interface MessageField extends Field, Pick<Observation, 'source'> {}

export interface Proposed {
  readonly fields: MessageField[]
  readonly stepSeconds: number | undefined
  /** The fields that cannot be properties. */
  readonly unusable: string[]
}

/** A value is held for this many of its longest pauses. */
const HELD_PAUSES = 3
/** Detecting a counter takes this many values from each device. Fewer values may rise by chance. */
const MIN_COUNTED = 5
const RARE_SECONDS = 3600
const DAY_SECONDS = 86_400
/** The largest value that a property's `carryForwardSeconds` allows: one year. */
const MAX_HOLD_SECONDS = 31_536_000

/** `fallback` names a single value. The label comes first, so that the limit on properties does not drop it. */
export function proposeFields(
  observations: readonly Observation[],
  fallback: string,
  {
    label,
    given: {
      settings: { stepSeconds: step },
    },
  }: Request,
): Proposed {
  const groups = [...Map.groupBy(observations, ({ level, path }) => level ?? path).values()]
  const isLabel = ([first]: readonly Observation[]): number =>
    Number(first && [first.level, first.path, nameShortly(first)].includes(label ?? '\0'))
  const described = groups
    .toSorted((one, other) => isLabel(other) - isLabel(one) || other.length - one.length)
    .map((all) => ({
      all,
      ...(all[0] as Observation),
      settings: describeValues(all.map(({ value }) => value)),
    }))
  const usable = described.filter(({ settings }) => settings).slice(0, MAX_PROPERTIES)
  const names = nameProperties(
    usable.map((each) => ({ short: nameShortly(each) || fallback, long: each.level ?? each.path })),
  )
  const total = new Set(observations.map(({ reading }) => reading)).size
  const pauses = usable.map(({ all }) => listPauses(all))
  const intervals = pauses.map((own) => getQuantile(own))
  // Estimate how often a device reports. Sparkplug B omits unchanged fields, so use the pauses between its messages.
  const usual = isLasting(observations) ? listPauses(observations) : intervals.filter(Number.isFinite)
  const usualSeconds = Math.round(getQuantile(usual) / 1000)
  // One rare field, such as a firmware version, is no reason for steps.
  const isSplit =
    2 * usable.filter(({ all, settings }) => !settings?.values && all.length < MOST * total).length >=
    Math.max(2, usable.length)
  const stepSeconds = step ?? (isSplit ? Math.min(DAY_SECONDS, usualSeconds || 1) : undefined)
  const fields = usable.flatMap(({ all, path, level, source, settings }, at) => {
    const name = names[at] ?? ''
    // The topic selects such a property by its name.
    if (level !== undefined && path !== '' && name !== level) return []
    const field = path || level
    const isHeld = stepSeconds !== undefined || all.length < MOST * total
    const property = {
      name,
      ...(field && field !== name && { field }),
      ...settings,
      ...(!stepSeconds && { aggregate: undefined }),
      ...(isHeld && { carryForwardSeconds: chooseHold(pauses[at], stepSeconds) }),
      ...(isLasting(all) && { carryForwardSeconds: MAX_HOLD_SECONDS }),
    }
    return {
      property,
      ...sampleValues(
        all.map(({ value }) => value),
        settings?.values !== undefined,
      ),
      intervalMs: intervals[at] ?? NaN,
      isCount: isCount(all),
      source,
      origin: level ?? path,
    }
  })
  const used = new Set(fields.map(({ origin }) => origin))
  return {
    fields,
    stepSeconds,
    unusable: described.map(({ level, path }) => level ?? path).filter((origin) => !used.has(origin)),
  }
}

/** Whether the values stay valid until they change or their sender disconnects, as in Sparkplug B. */
const isLasting = (all: readonly Observation[]): boolean =>
  all.every(({ reading }) => isSparkplugTopic(reading.message.topic))

/** Whether the field is a counter. It checks the raw messages, because stored rows may average or repeat values. */
function isCount(all: readonly Observation[]): boolean {
  return [...Map.groupBy(all, ({ device }) => device).values()].every((own) => {
    const numbers = own.map(({ value }) => toStoredNumber(value) ?? NaN)
    return (
      numbers.length >= MIN_COUNTED &&
      numbers.every(Number.isInteger) &&
      listSteps(numbers).every((step) => step > 0)
    )
  })
}

function chooseHold(pauses: readonly number[] = [], stepSeconds = 1): number {
  const longest = getQuantile(pauses, 0.999) / 1000
  return Math.ceil(
    Math.max(Number.isNaN(longest) ? RARE_SECONDS : HELD_PAUSES * longest, HELD_PAUSES * stepSeconds),
  )
}

export const hasNoName = ({ source }: Pick<Observation, 'source'>): boolean => isValuePath(shorten(source))

function nameShortly({ level, source, series }: Observation): string {
  const names = series.length > 0 && hasNoName({ source }) ? series : [...series, shorten(source)]
  return level ?? names.join('_')
}

/** Returns the name that tells most about a path. */
export function shorten(path: string): string {
  const [, selected] = /^\[[^=]+=([^\]]*)\]/.exec(path) ?? []
  const names = (selected ?? path).split(/[./]/)
  const last = names.findLastIndex(
    (name, at) => at === 0 || !(VALUE_KEYS.includes(name) || /^\d+$/.test(name)),
  )
  return names
    .slice(last)
    .filter((name, at) => at === 0 || !VALUE_KEYS.includes(name))
    .join('_')
}

/** A retained message may be of any age. */
function listPauses(all: readonly Observation[]): number[] {
  const live = all.filter(({ reading }) => !reading.message.isRetained)
  return [...Map.groupBy(live, ({ device }) => device).values()]
    .flatMap((own) => listSteps(own.map(({ timeMs }) => timeMs).sort((one, other) => one - other)))
    .filter((pause) => pause > 0)
}
