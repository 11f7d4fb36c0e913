/*
 * The MQTT messages of the roadside controllers and of the control room, from the traffic example's simulated days.
 * Time is compressed: the timestamps of consecutive minutes are MINUTE_MS apart, in the history and on the live day.
 */
import {
  type Measurements,
  MINUTES_PER_DAY,
  readDay,
  readSegments,
  type Segment,
} from '../traffic/history.ts'
import { type Incident, readIncidents } from '../traffic/incidents.ts'
import { HISTORY_MINUTES } from '../traffic/level.ts'
import { getSeries, type Place, SERIES, serviceAt } from '../traffic/samples.ts'
import { MAX_SLOWDOWN } from './app/prediction.ts'
import { assignDistricts } from './nodes.ts'

export interface Message {
  readonly topic: string
  /** JSON: one reading, or a list of readings. */
  readonly payload: string
}

/** The manifests' times in seconds depend on this. */
export const MINUTE_MS = 2000
export const HISTORY_DAYS = [1, 2, 3] as const
export const LIVE_DAY = 5

/** The control room confirms a long blockage this often, and sends every entry this late. */
const LOG_MINUTES = 5
/** The pause keeps windows and labels within one day. */
const DAY_WITH_PAUSE_MS = (MINUTES_PER_DAY + HISTORY_MINUTES) * MINUTE_MS
/** Keeps a list below 64 kB. */
const READINGS_PER_MESSAGE = 240

export type Reading = Readonly<Record<string, number>>

/** Whether the lane was open (1) or blocked (0) in this minute, and in those since the previous entry. */
interface LogEntry {
  readonly minute: number
  readonly open: 0 | 1
}

export interface SegmentDay {
  readonly segment: Segment
  readonly getReading: (minute: number) => Reading
  readonly log: readonly LogEntry[]
}

export interface Day {
  /** Returns what is sent in a minute of the day, from 0 (07:00) to 719. `timeMs` is the minute's timestamp. */
  readonly getMessages: (minute: number, timeMs: number) => Message[]
}

export function openDay(nodes: readonly string[], day: number = LIVE_DAY): Day {
  const sources = withTopics(nodes, readSegmentDays(day))
  const getMessages = (minute: number, time: number): Message[] =>
    sources.flatMap(({ roadside, controlRoom, getReading, log }) => [
      toMessage(roadside, { time, ...getReading(minute) }),
      ...log
        .filter((entry) => entry.minute === minute - LOG_MINUTES)
        .map(({ open }) => toMessage(controlRoom, { time: time - LOG_MINUTES * MINUTE_MS, open })),
    ])
  return { getMessages }
}

/** Yields whole days as lists of readings, oldest first. A pause separates the newest timestamp from `endMs`. */
export function* generateHistory(nodes: readonly string[], endMs: number): Generator<Message> {
  for (const [index, day] of HISTORY_DAYS.entries()) {
    const getTime = (minute: number): number =>
      endMs - (HISTORY_DAYS.length - index) * DAY_WITH_PAUSE_MS + minute * MINUTE_MS
    const sources = withTopics(nodes, readSegmentDays(day))
    // The log comes first: readings without it would count as clear.
    for (const { controlRoom, log } of sources) {
      const entries = log.map(({ minute, open }) => ({ time: getTime(minute), open }))
      if (entries.length > 0) yield toMessage(controlRoom, entries)
    }
    for (let first = 0; first < MINUTES_PER_DAY; first += READINGS_PER_MESSAGE) {
      const minutes = Array.from({ length: READINGS_PER_MESSAGE }, (_, offset) => first + offset)
      for (const { roadside, getReading } of sources) {
        const readings = minutes.map((minute) => ({ time: getTime(minute), ...getReading(minute) }))
        yield toMessage(roadside, readings)
      }
    }
  }
}

/** `folder` has days other than the shipped ones. */
export function readSegmentDays(day: number, folder?: string): SegmentDay[] {
  const segments = readSegments()
  const measurements = readDay(day, segments, folder)
  const incidents = Map.groupBy(readIncidents(day, folder), ({ segment }) => segment)
  const usual = readUsualSlowdowns(segments)
  return segments.map((segment, index) => {
    const place = { segments, segment, index }
    const series = getSeries(measurements, place)
    const getReading = (minute: number): Reading => ({
      ...Object.fromEntries(SERIES.map((name, at) => [name, round(series[at]?.(minute) ?? 0)])),
      slowdown: round(getSlowdown(measurements, place, minute)),
      usual_slowdown: round(usual[index] ?? 1),
    })
    return { segment, getReading, log: buildLog(incidents.get(segment.name) ?? []) }
  })
}

function getSlowdown(measurements: Measurements, place: Place, minute: number): number {
  return Math.min(1 / serviceAt(measurements, place, minute), MAX_SLOWDOWN)
}

let usualSlowdowns: readonly number[] | undefined

/** Each segment's mean over the history, and never over the live day. Cached, because every day needs it. */
function readUsualSlowdowns(segments: readonly Segment[]): readonly number[] {
  if (usualSlowdowns) return usualSlowdowns
  const days = HISTORY_DAYS.map((day) => readDay(day, segments))
  usualSlowdowns = segments.map((segment, index) => {
    let sum = 0
    for (const day of days)
      for (let minute = 0; minute < MINUTES_PER_DAY; minute++)
        sum += getSlowdown(day, { segments, segment, index }, minute)
    return sum / (days.length * MINUTES_PER_DAY)
  })
  return usualSlowdowns
}

/** Has an entry for the last clear minute before a blockage, for its last minute, and regularly in between. */
function buildLog(incidents: readonly Incident[]): LogEntry[] {
  const isBlocked = (minute: number): boolean =>
    incidents.some(({ start, end }) => start <= minute + 0.5 && minute + 0.5 < end)
  const log: LogEntry[] = []
  for (let minute = 0; minute < MINUTES_PER_DAY; minute++) {
    const isDue = isBlocked(minute) && minute - (log.at(-1)?.minute ?? 0) >= LOG_MINUTES
    if (isDue || isBlocked(minute) !== isBlocked(minute + 1))
      log.push({ minute, open: isBlocked(minute) ? 0 : 1 })
  }
  return log
}

function withTopics(nodes: readonly string[], days: readonly SegmentDay[]) {
  const districts = assignDistricts(nodes)
  return days.map((day) => {
    const getTopic = (sensor: string): string =>
      `city/${districts.get(day.segment.district) ?? ''}/${sensor}/${day.segment.name}`
    return { ...day, roadside: getTopic('roadside'), controlRoom: getTopic('control-room') }
  })
}

function toMessage(topic: string, content: Reading | readonly Reading[]): Message {
  return { topic, payload: JSON.stringify(content) }
}

function round(value: number): number {
  return Math.round(1000 * value) / 1000
}
