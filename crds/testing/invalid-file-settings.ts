// Invalid settings of a data set of files, each with the field and a part of the message.
const time = { column: 't' }
const column = (rules: object) => ({ columns: [{ name: 'a', ...rules }] })

export const INVALID_FILE_SETTINGS: readonly (readonly [fields: object, field: string, text: string])[] = [
  ...['/srv/$(HOME).csv', '/srv/a\n.csv', '/srv/.env', '/srv/*.csv'].map(
    (hostPath) => [{ hostPath }, 'hostPath', 'without hidden or parent directories'] as const,
  ),
  [{ stepSeconds: 60 }, 'stepSeconds', 'requires time'],
  [{ time, fillSteps: false }, 'fillSteps', 'held or counted'],
  [column({ carryForwardSeconds: 9 }), 'columns', "requires the data set's time"],
  [column({ aggregate: 'Sum' }), 'columns', "requires the data set's stepSeconds"],
  [column({ whenMissing: 'Hold' }), 'columns[0].whenMissing', 'requires carryForwardSeconds'],
  [
    column({ validRange: { minimum: 2, maximum: 1.5 } }),
    'columns[0].validRange.minimum',
    'greater than maximum',
  ],
  [{ time: { ...time, pattern: '%d.%m.' } }, 'time.pattern', 'needs the year'],
  [{ time: { ...time, pattern: '%Y %U' } }, 'time.pattern', 'a pattern with %Y'],
  [{ time: { ...time, pattern: '%Y-%M-%d' } }, 'time.pattern', 'no month'],
  [{ sheet: 'Data' }, 'sheet', 'only to Excel workbooks'],
]
