// Finds the fields that hold the timestamps of the messages.
import { TimestampReader } from '#edge-agent/collector/payloads/timestamps.ts'
import { MAX_CLOCK_SKEW_MS } from '#edge-agent/collector/intake/row-builder.ts'
import { formatDuration } from '#util/text/duration.ts'
import { getQuantile } from '../../columns/order.ts'
import { type Remark, warn } from '../../decisions.ts'
import type { DecodedReading } from './readings.ts'

export interface Clock {
  readonly timestamp?: string
  /** All fields with times. */
  readonly paths: readonly string[]
  readonly remarks: readonly Remark[]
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
  if (!best) return { paths, remarks: [] }
  const { path, lagMs, isLocal } = best
  if (lagMs > -MAX_CLOCK_SKEW_MS && lagMs < (isLocal ? ZONE_MS : RETENTION_MS))
    return { timestamp: path, paths, remarks: [] }
  const remedy = isLocal
    ? 'if they are local times, add --set time.timeZone=ZONE'
    : "correct the devices' clocks"
  const distance = `${formatDuration(Math.abs(lagMs) / 1000)} ${lagMs > 0 ? 'behind' : 'ahead of'} this machine's clock`
  return {
    paths,
    remarks: [
      warn(path, `the times in field ${path} are ${distance}`, {
        choice: 'the time of arrival is used',
        flag: remedy,
      }),
    ],
  }
}
