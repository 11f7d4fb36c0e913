// Data set fields that order rows by time and group them by source.
import * as z from 'zod'
import { patternString, rule, seconds, validations } from '../common/rules.ts'

const ColumnName = z.string().min(1).max(256)

export const TimeZone = patternString(
  /^[A-Za-z][A-Za-z0-9_+-]*(\/[A-Za-z0-9_+-]+)*$/,
  64,
  'an IANA time zone name, such as Europe/Berlin',
)

export const DataTime = z
  .object({
    column: ColumnName.describe('Name of the time column. It is an input only if the EdgeModel lists it.'),
    timeOfDayColumn: ColumnName.optional().describe(
      'Column with the time of day, such as 23:59:00, if time.column holds only dates.',
    ),
    format: z
      .enum([
        'Auto',
        'DayFirst',
        'MonthFirst',
        'Milliseconds',
        'Seconds',
        'Minutes',
        'Microseconds',
        'Nanoseconds',
        'Compact',
        'Excel',
      ])
      .default('Auto')
      .describe(
        'How times are written. Auto reads ISO 8601, ctime, yyyymmddhh[mm[ss]], and Unix time of 10, 13, 16 or 19 digits. It also reads dates that start with the year, have an English month name, or have dots (31.12.2026). DayFirst reads 03/04/2026 as 3 April, and MonthFirst as March 4. Compact reads 2026030100 as yyyymmddhh, never as Unix time. Minutes, Seconds, Milliseconds, Microseconds and Nanoseconds read a number in that unit, counted from any starting point. Excel reads serial dates, such as 46082.5. A two-digit year means 1969 to 2068.',
      ),
    pattern: patternString(
      /^([^%]|%-?[YymbBdejaAHIpMSfzZFT%])+$/,
      64,
      'a pattern with %Y, %y, %m, %b, %B, %d, %e, %j, %a, %A, %H, %I, %p, %M, %S, %f, %z, %Z, %F and %T',
    )
      .optional()
      .describe(
        'strftime pattern of the time column, such as "%y%m%d_%H%M%S". Use it if no value of time.format fits. Month names must be English. %Z recognizes UTC and GMT, and reads any other zone name as time.timeZone.',
      ),
    timeZone: TimeZone.default('UTC').describe('IANA time zone of timestamps that have no offset.'),
  })
  .meta(
    validations(
      rule(
        "!has(self.pattern) || !self.pattern.matches('%-?[de]') || self.pattern.matches('%-?[mbB]')",
        'has a day but no month: %m is the month, and %M the minute',
        { fieldPath: '.pattern' },
      ),
      rule("!has(self.pattern) || self.format == 'Auto'", 'replaces format: remove one of them', {
        fieldPath: '.pattern',
      }),
      rule("!has(self.pattern) || self.pattern.matches('%-?[YyF]')", 'needs the year, as %Y or %y', {
        fieldPath: '.pattern',
      }),
      rule(
        "!has(self.pattern) || !self.pattern.matches('%-?I') || self.pattern.contains('%p')",
        '%I needs %p: use %H for hours from 0 to 23',
        { fieldPath: '.pattern' },
      ),
      rule('!has(self.timeOfDayColumn) || self.timeOfDayColumn != self.column', 'must differ from column', {
        fieldPath: '.timeOfDayColumn',
      }),
    ),
  )
  .describe('Timestamp of each row. Rows are ordered by it, and the newest are held out.')

export const Calendar = z
  .object({
    hour: ColumnName.optional().describe(
      'Name of a column with the local time of day in hours: 6.5 is 06:30.',
    ),
    weekday: ColumnName.optional().describe('Name of a column that is 0 on Monday and 6 on Sunday.'),
    weekend: ColumnName.optional().describe(
      'Name of a column that is 1 on Saturday and Sunday, and otherwise 0.',
    ),
    timeZone: TimeZone.optional().describe(
      "Time zone of the derived columns. Default: time.timeZone, the sensor's timeZone, or UTC.",
    ),
  })
  .meta(
    validations(
      rule('has(self.hour) || has(self.weekday) || has(self.weekend)', 'must name hour, weekday or weekend'),
      rule(
        [
          ['hour', 'weekday'],
          ['hour', 'weekend'],
          ['weekday', 'weekend'],
        ]
          .map(([one, other]) => `(!has(self.${one}) || !has(self.${other}) || self.${one} != self.${other})`)
          .join(' && '),
        'must give each column another name',
      ),
    ),
  )
  .describe(
    "Derives input columns, such as the weekday, from each row's time. If `stepSeconds` combines rows into intervals, the start of each interval is used as the time. A derived column replaces a stored column of the same name. Requires `time` or `sensor`.",
  )

const INSTANT =
  '[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](Z|[-+][01][0-9]:[0-5][0-9])'
const INSTANT_EXAMPLE = 'a time such as 2026-03-01T00:00:00Z'

export const Log = z
  .object({
    completeFrom: patternString(new RegExp(`^${INSTANT}$`), 25, INSTANT_EXAMPLE)
      .optional()
      .describe('Time from which the table lists all events. If unset, the period has no start.'),
    completeUntil: patternString(
      new RegExp(`^(LastRow|FileTime|${INSTANT})$`),
      25,
      `LastRow, FileTime or ${INSTANT_EXAMPLE}`,
    )
      .optional()
      .describe(
        'Time until which the table lists all events. LastRow means the time of the newest row that `where` keeps, ignoring rows that are dated after the file was written. FileTime means the modification time of the newest file. Copying a file may change its modification time. Default: LastRow.',
      ),
    lagSeconds: seconds(0, 31_536_000)
      .optional()
      .describe('Longest delay until an event is entered. It is subtracted from completeUntil. Default: 0.'),
  })
  .describe(
    "For a table of events, such as failures, from which an EdgeModel's `outputs[].later` takes labels: the period in which the table is complete. For example, with a `later.withinSeconds` of one day, a sample is used only if the whole day after it lies in this period.",
  )

export const LongForm = z
  .object({
    tagColumn: ColumnName.describe('Column with the name of the measurement.'),
    valueColumn: ColumnName.optional().describe(
      'Column with the value. If unset, each row is an event with the value 1.',
    ),
    stepSeconds: z
      .number()
      .gt(0)
      .max(31_622_400)
      .optional()
      .describe(
        "Combines tags that are recorded at different times. Each interval of this many seconds becomes one row, with each tag's last value in the interval. If unset, only values with identical timestamps form a row.",
      ),
  })
  .meta(
    validations(
      rule('!has(self.valueColumn) || self.tagColumn != self.valueColumn', 'must differ from tagColumn', {
        fieldPath: '.valueColumn',
      }),
    ),
  )
  .describe(
    'Reads files in long format, in which each row has one measurement: a time, a name (the tag) and a value. Each tag that is used as an input or a label becomes a column. Requires `time`.',
  )

export const GroupBy = z
  .array(ColumnName)
  .min(1)
  .max(8)
  .meta({ 'x-kubernetes-list-type': 'set' })
  .describe(
    'Columns that say whom or what a row is about, such as a machine or a patient. For images and recordings, they are columns of the table of labels. Rows with equal values form a group. The comparison ignores case, Unicode normalization and a trailing .0. The columns are inputs only if the EdgeModel lists them.',
  )
