// Gives a proposal with a made-up label the label from the log of `--events`.
import { basename, join, resolve } from 'node:path'
import { quote } from '#data-readers/table/diagnosis.ts'
import { formatList } from '#util/text/shorten.ts'
import type { DatasetFields, Proposal } from '../proposal.ts'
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

export function withEvents(proposal: Proposal, name: string, log: EventLog, readings: Readings): Proposal {
  const { location, settings, clock, withinSeconds, otherTimes } = log
  const { timeZone, warnings } = chooseZone(log, readings)
  const dataset = name === LOG_NAME ? `${LOG_NAME}-log` : LOG_NAME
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
  const [{ holds } = {}] = proposal.model.fields.outputs ?? []
  const later = { dataset, withinSeconds, label: FAILING, otherwise: HEALTHY }
  return {
    ...proposal,
    events: { fields: { name: dataset, ...fields }, comments },
    model: {
      fields: { ...proposal.model.fields, outputs: [{ classes: [HEALTHY, FAILING], later, holds }] },
      comments: {
        ...proposal.model.comments,
        outputs: `A sample ${FAILING} if its machine has an event within this time.`,
      },
    },
    notes: [
      ...proposal.notes,
      `each row of ${basename(log.path)}${settings.where ? ' that where keeps' : ''} is a failure of the machine in ${quote(readings.machines)} at the time in ${quote(clock.time.column)}${otherTimes.length > 0 ? `, not ${formatList(otherTimes.map(quote), 5)}` : ''}${settings.where ? '' : '; choose rows with --set events.where.COLUMN=VALUE'}`,
    ],
    warnings: [...proposal.warnings, ...warnings, ...warnOfTimes(log)],
  }
}

function chooseZone(
  { settings, clock, columns }: EventLog,
  readings: Readings,
): { timeZone: string; warnings: string[] } {
  const known = settings.time?.timeZone ?? readings.timeZone
  const [first] = columns.find(({ name }) => name === clock.time.column)?.values.keys() ?? []
  if (known !== undefined || hasOffset(first)) return { timeZone: known ?? 'UTC', warnings: [] }
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions()
  const warning = `the log's times have no offset, and are read in this machine's time zone ${timeZone}; if that is wrong, add --set events.time.timeZone=ZONE`
  return { timeZone, warnings: [warning] }
}

function warnOfTimes({ clock: { times, time, isAmbiguous } }: EventLog): string[] {
  const isDates = times.flat().every((each) => Number.isNaN(each) || each % DAY_MS === 0)
  return [
    ...(isDates
      ? [
          'the log has only dates, so each event counts from midnight, and the readings of its day as after it',
        ]
      : []),
    ...(isAmbiguous
      ? [
          `the log's dates may begin with the day or the month; check its time.format, which is ${time.format ?? time.pattern}`,
        ]
      : []),
  ]
}

/** `dirs` are relative to the campaign folder. A link shows a run the rows that are added later. */
export function linkLog({ path, location }: EventLog, dirs: readonly string[]): Entry[] {
  return dirs.map((dir) => ({ path: join(dir, basename(location.hostPath)), target: resolve(path) }))
}
