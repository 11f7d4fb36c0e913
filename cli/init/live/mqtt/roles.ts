// Finds the fields of the messages that are no readings: their time and their quality.
import { TimestampReader } from '#edge-agent/collector/payloads/timestamps.ts'
import { MAX_CLOCK_SKEW_MS } from '#edge-agent/collector/intake/row-builder.ts'
import { formatDuration } from '#util/text/duration.ts'
import { getQuantile } from '../../columns/order.ts'
import { type DecodedReading, VALUE_KEYS } from './readings.ts'

export interface Clock {
  readonly timestamp?: string
  /** All fields with times. */
  readonly paths: readonly string[]
  readonly warnings: readonly string[]
}

export type Values = ReadonlyMap<
  string,
  readonly { readonly value: unknown; readonly reading: DecodedReading }[]
>

/** A field must be in this share of the readings to describe them all. */
export const MOST = 0.9
const DAY_MS = 86_400_000
const RETENTION_MS = 30 * DAY_MS
/** Local times differ from UTC by at least this. */
const ZONE_MS = 20 * 60_000
const TIME_NAME = /time|date|seen$|origin$|(?:^|[._])(?:ts|t|at|epoch)$/i
const FIRST_DATE_MS = Date.UTC(2000, 0)
const QUALITY_NAME = /(?:^|\.)(q|qv|quality)$/i
const GOOD = /^(?:true|good|192)$/i
/** The numbers are the bad and uncertain codes of OPC Classic. */
const BAD = /^(?:false|bad.*|uncertain.*|0|4|8|12|16|20|24|28|32|64|68|80|84|88)$/i

export function groupByPath(readings: readonly DecodedReading[], part: 'values' | 'context'): Values {
  const all = readings.flatMap((reading) =>
    [...reading[part]].map(([path, value]) => ({ path, value, reading })),
  )
  return Map.groupBy(all, ({ path }) => path)
}

/** A field such as the start of the current minute would give many readings one time. */
function ticks(all: readonly { readonly value: unknown; readonly reading: DecodedReading }[]): boolean {
  const seconds = new Set(all.map(({ reading }) => Math.floor(reading.message.arrivedMs / 1000)))
  return 2 * new Set(all.map(({ value }) => value)).size >= seconds.size
}

export function findClock(context: Values, total: number, timeZone: string | undefined): Clock {
  const reader = new TimestampReader(timeZone)
  const clocks = [...context].flatMap(([path, all]) => {
    const first = all
      .slice(0, 200)
      .filter(({ value }) => TIME_NAME.test(path) || (typeof value === 'string' && value.includes(':')))
    const times = first.flatMap(({ value, reading: { message } }) => {
      const time = reader.read(value, message.arrivedMs)
      return time && time.timeMs > FIRST_DATE_MS ? { ...time, lagMs: message.arrivedMs - time.timeMs } : []
    })
    if (times.length <= MOST * first.length) return []
    return {
      path,
      isCommon: all.length >= MOST * total && ticks(all),
      isLocal: times[0]?.isAssumedUtc === true,
      lagMs: getQuantile(times.map(({ lagMs }) => lagMs)),
    }
  })
  const paths = clocks.map(({ path }) => path)
  // A field such as the date of the last service is further from the arrival. The entry's own time comes last.
  const [best] = clocks
    .filter(({ isCommon }) => isCommon)
    .toReversed()
    .sort(
      (one, other) => Math.round(Math.abs(one.lagMs) / ZONE_MS) - Math.round(Math.abs(other.lagMs) / ZONE_MS),
    )
  if (!best) return { paths, warnings: [] }
  const { path, lagMs, isLocal } = best
  if (lagMs > -MAX_CLOCK_SKEW_MS && lagMs < (isLocal ? ZONE_MS : RETENTION_MS))
    return { timestamp: path, paths, warnings: [] }
  const remedy = isLocal
    ? 'if they are local times, add --set time.timeZone=ZONE'
    : "correct the devices' clocks"
  const distance = `${formatDuration(Math.abs(lagMs) / 1000)} ${lagMs > 0 ? 'behind' : 'ahead of'} this machine's clock`
  return {
    paths,
    warnings: [`the times in field ${path} are ${distance}, so the time of arrival is used; ${remedy}`],
  }
}

/** Returns the flag's name, and the paths that have it. `excluded` are the fields that the user has named otherwise. */
export function findQuality(
  context: Values,
  excluded: readonly (string | undefined)[],
): { field?: string | undefined; paths: string[] } {
  const isFlag = ([path, all]: [string, readonly { readonly value: unknown }[]]): boolean => {
    const [, name] = QUALITY_NAME.exec(path) ?? []
    if (name === undefined || excluded.includes(path) || excluded.includes(name)) return false
    // Without a value beside it, the quality is that of a product.
    const hasValue = VALUE_KEYS.some((key) => context.has(path.slice(0, -name.length) + key))
    const texts = all.map(({ value }) => String(value))
    return (
      (hasValue || name.length <= 2) &&
      texts.some((text) => GOOD.test(text)) &&
      texts.every((text) => GOOD.test(text) || BAD.test(text))
    )
  }
  const paths = [...context].filter(isFlag).map(([path]) => path)
  return { field: QUALITY_NAME.exec(paths[0] ?? '')?.[1], paths }
}
