// Proposes how to train on the event log given with `--events`: the label to predict, and a data set for the log.
import { basename, join, resolve } from 'node:path'
import { quote } from '#data-readers/table/diagnosis.ts'
import { formatList } from '#util/text/shorten.ts'
import type { Target } from '../columns/target.ts'
import { type DatasetFields, type Decision, note, type Remark, setFields, warn } from '../decisions.ts'
import type { Entry } from '../write-folder.ts'
import type { EventLog } from './log.ts'

const LOG_NAME = 'events'
const [HEALTHY, FAILING] = ['ok', 'fails'] as const
const DAY_MS = 86_400_000
const HAS_OFFSET = /^\d+(?:\.\d+)?$|:\d\d(?:\.\d+)? ?(?:Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)$/i

export const hasOffset = (text = ''): boolean => HAS_OFFSET.test(text)

export interface Readings {
  /** The log's column that names their machines. */
  readonly machines: string
  /** The zone of their local times. Undefined if they have offsets or are live, and so say nothing about the log's. */
  readonly timeZone: string | undefined
}

const nameDataset = (name: string): string => (name === LOG_NAME ? `${LOG_NAME}-log` : LOG_NAME)

export function toEventTarget(name: string, { withinSeconds }: EventLog): Target {
  const classes = [HEALTHY, FAILING]
  const later = { dataset: nameDataset(name), withinSeconds, label: FAILING, otherwise: HEALTHY }
  const reason = `A sample ${FAILING} if its machine has an event within this time.`
  return { task: 'classification', classes, output: { classes, later }, reason, isUncounted: true }
}

export function proposeEvents(name: string, log: EventLog, readings: Readings): Decision[] {
  const { location, settings, clock, otherTimes } = log
  const { timeZone, warnings } = chooseZone(log, readings)
  const fields = {
    ...location,
    ...settings,
    time: { ...clock.time, ...settings.time, ...(timeZone !== 'UTC' && { timeZone }) },
    groupBy: [readings.machines],
    log: { ...settings.log, completeUntil: settings.log?.completeUntil ?? 'LastRow' },
  } as DatasetFields
  const comments = {
    time: `The time of the event.${otherTimes.length > 0 ? ` The log also has ${formatList(otherTimes, 5)}.` : ''}`,
    groupBy:
      'This column names the machine as the readings do. Every row counts as a failure, unless you add where.',
    log: 'With LastRow, no sample after the newest event counts as healthy. If the file is exported regularly, FileTime\nuses more samples. If orders are entered late, add lagSeconds.',
  }
  const evidence = `each row of ${basename(log.path)}${settings.where ? ' that where keeps' : ''} is a failure of the machine in ${quote(readings.machines)} at the time in ${quote(clock.time.column)}${otherTimes.length > 0 ? `, not ${formatList(otherTimes.map(quote), 5)}` : ''}`
  return [
    ...setFields('events', { name: nameDataset(name), ...fields }, comments),
    note(
      'events',
      evidence,
      settings.where ? {} : { flag: 'choose rows with --set events.where.COLUMN=VALUE' },
    ),
    ...warnings,
    ...warnOfTimes(log),
  ]
}

function chooseZone(
  { settings, clock, columns }: EventLog,
  readings: Readings,
): { timeZone: string; warnings: Remark[] } {
  const known = settings.time?.timeZone ?? readings.timeZone
  const [first] = columns.find(({ name }) => name === clock.time.column)?.values.keys() ?? []
  if (known !== undefined || hasOffset(first)) return { timeZone: known ?? 'UTC', warnings: [] }
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions()
  const evidence = `the log's times have no offset, and are read in this machine's time zone ${timeZone}`
  return {
    timeZone,
    warnings: [warn('events', evidence, { flag: 'if that is wrong, add --set events.time.timeZone=ZONE' })],
  }
}

function warnOfTimes({ clock: { times, time, isAmbiguous } }: EventLog): Remark[] {
  const isDates = times.flat().every((each) => Number.isNaN(each) || each % DAY_MS === 0)
  const dates = warn('events', 'the log has only dates', {
    choice: 'each event counts from midnight, and the readings of its day as after it',
  })
  const order = warn('events', "the log's dates may begin with the day or the month", {
    flag: `check its time.format, which is ${time.format ?? time.pattern}`,
  })
  return [...(isDates ? [dates] : []), ...(isAmbiguous ? [order] : [])]
}

/** `dirs` are relative to the campaign folder. A link shows a run the rows that are added later. */
export function linkLog({ path, location }: EventLog, dirs: readonly string[]): Entry[] {
  return dirs.map((dir) => ({ path: join(dir, basename(location.hostPath)), target: resolve(path) }))
}
