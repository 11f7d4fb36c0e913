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
    column: ColumnName.describe('Name of the time column. Not a feature unless the EdgeModel lists it.'),
    timeOfDayColumn: ColumnName.optional().describe(
      'Column with the time of day, such as 23:59:00, if column holds only dates.',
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
        'Auto: ISO 8601, dates with the year first, an English month name or dots (31.12.2026), ctime, yyyymmddhh[mm[ss]], and Unix time of 10, 13, 16 or 19 digits. DayFirst, MonthFirst: how to read 03/04/2026. Compact: 2026030100 is yyyymmddhh, never Unix time. Nanoseconds to Minutes: numbers in that unit, from any origin. Excel: serial dates, such as 46082.5. A year of two digits is from 1969 to 2068.',
      ),
    pattern: patternString(
      /^([^%]|%-?[YymbBdejaAHIpMSfzZFT%])+$/,
      64,
      'a pattern with %Y, %y, %m, %b, %B, %d, %e, %j, %a, %A, %H, %I, %p, %M, %S, %f, %z, %Z, %F and %T',
    )
      .optional()
      .describe(
        'strftime pattern of the time column, such as "%y%m%d_%H%M%S", for times that no format fits. Month names are English. %Z recognizes UTC and GMT, and treats any other zone name as timeZone.',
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
      "Time zone of these columns. Default: time.timeZone, the sensor's, or UTC.",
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
    "Derives input columns from each row's time. A row that combines a step has the time of the step's start. The derived columns hide stored columns of the same names. Requires time or sensor.",
  )

const INSTANT =
  '[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](Z|[-+][01][0-9]:[0-5][0-9])'
const INSTANT_EXAMPLE = 'a time such as 2026-03-01T00:00:00Z'

export const Log = z
  .object({
    completeFrom: patternString(new RegExp(`^${INSTANT}$`), 25, INSTANT_EXAMPLE)
      .optional()
      .describe('Time from which the log is complete. If unset, there is no such limit.'),
    completeUntil: patternString(
      new RegExp(`^(LastRow|FileTime|${INSTANT})$`),
      25,
      `LastRow, FileTime or ${INSTANT_EXAMPLE}`,
    )
      .optional()
      .describe(
        'Time until which the log is complete. LastRow: the time of the newest row that passes the filter in where; rows dated after the file was written do not count. FileTime: the time when the newest file was written, which copying the file may change. Default: LastRow.',
      ),
    lagSeconds: seconds(0, 31_536_000)
      .optional()
      .describe('How late a row may be entered. This is subtracted from completeUntil. Default: 0.'),
  })
  .describe(
    "For a table from which an EdgeModel's outputs.later takes labels: the period that it covers. A sample is skipped unless the log covers all of the later.withinSeconds that follow it.",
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
        'For tags recorded at different times: the last value of each tag within a step forms one row. If unset, only values with identical timestamps form a row.',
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
    "Reads files in long format, with one row per time and tag. Each tag named by the EdgeModel's inputs or the labels becomes a column. Requires time.",
  )

export const GroupBy = z
  .array(ColumnName)
  .min(1)
  .max(8)
  .meta({ 'x-kubernetes-list-type': 'set' })
  .describe(
    'Columns that identify the source of a row, such as a sensor, or the patient in a label table. Rows with equal values form a group. Case, Unicode form and a trailing .0 make no difference. Not features unless the EdgeModel lists them.',
  )
