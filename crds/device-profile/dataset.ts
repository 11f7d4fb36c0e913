// A data set of a DeviceProfile: its location on the nodes and its file format.
import * as z from 'zod'
import { CsvSettings } from './csv.ts'
import { Calendar, DataTime, GroupBy, Log, LongForm } from './data-time.ts'
import { DatasetLabels, isOneOf, TABLE_TYPES } from './dataset-labels.ts'
import { ObjectName, Quantity } from '../common/kubernetes.ts'
import { type Rule, patternString, rule, seconds, validations } from '../common/rules.ts'
import { ShortName } from './sensors.ts'
import { SqliteSettings } from './sqlite.ts'
import { CellValue, PREPARATION_FIELDS, PREPARATION_RULES } from './reading-rules.ts'
import { toSegment } from './path-segment.ts'

const CSV = ['csv', 'tsv', 'txt']
const SQLITE = ['sqlite', 'sqlite3', 'db']
const OTHERS = ['jsonl', 'ndjson', 'parquet', 'npy', 'npz']
const ARROW = ['arrow', 'arrows', 'feather', 'ipc']
export const TABLE_EXTENSIONS = [...CSV, ...OTHERS, ...ARROW, ...SQLITE, 'xlsx']

/** One segment of a glob. Only * and ? are wildcards, so it has none of the characters that other globs use. */
const PATTERN_PART = toSegment(String.raw`\[\]{}()\\`)
/** One path segment, with its leading slash. */
const PART = `/${toSegment('*?')}`
const IS_PLAIN = new RegExp(`^(${PART})+$`)
const LETTERS = 'without hidden or parent directories, control characters, $, * or ?'

/** @param endings file extensions to which the field does not apply */
const fileFormatRule = (field: string, what: string, endings: readonly string[]): Rule =>
  rule(
    `!has(self.${field}) || !has(self.hostPath) || !(has(self.files) ? self.files : self.hostPath).matches(r'[.](${endings.join('|')})([.]|$)')`,
    `${field} applies only to ${what}: remove it for other files`,
    { fieldPath: `.${field}` },
  )

/** Fields that configure file reading. They do not apply to sensors, whose rows have a fixed format. */
const FILE_FIELDS = [
  'files',
  'csv',
  'sqlite',
  'sheet',
  'missing',
  'rename',
  'time',
  'groupBy',
  'longForm',
  'reread',
  'weightColumn',
  'columns',
  'where',
]

/** Fields that apply to rows, and those among them that also apply to a table of labels. */
export const ROW_FIELDS = ['sqlite', 'time', 'groupBy', 'longForm', 'minCellCount', 'columns', 'where']
const LABEL_TABLE_FIELDS = ['labelColumns', 'weightColumn', 'csv', 'sheet', 'missing', 'rename']

const MEDIA_RULES = [
  rule(
    "!has(self.labels) || (has(self.hostPath) && (has(self.files) || self.labels.type == 'Parquet'))",
    'requires a directory as hostPath, and files, such as "**/*"',
    { fieldPath: '.labels' },
  ),
  rule(
    '!has(self.cacheSize) || has(self.labels) || has(self.sensor)',
    'applies only to images and audio: remove it, or set labels',
    { fieldPath: '.cacheSize' },
  ),
  rule(
    `!has(self.labels) || !has(self.groupBy) || ${isOneOf('self.labels.type', ['Table', 'LabelStudio'])}`,
    'names columns of a label table: remove it, or set labels.type to Table',
    { fieldPath: '.groupBy' },
  ),
  ...ROW_FIELDS.filter((field) => field !== 'groupBy').map((field) =>
    rule(
      `!has(self.labels) || !has(self.${field})`,
      'applies only to tables and cannot be used with labels',
      {
        fieldPath: `.${field}`,
      },
    ),
  ),
  ...LABEL_TABLE_FIELDS.map((field) =>
    rule(
      `!has(self.labels) || !has(self.${field}) || ${isOneOf('self.labels.type', TABLE_TYPES)}`,
      'applies only to tables: remove it, or set labels.type to Table',
      { fieldPath: `.${field}` },
    ),
  ),
]

const ALLOWS_TRAINERS = '(has(self.allowTrainers) && self.allowTrainers)'

const ColumnName = z.string().min(1).max(256)

const MissingValue = z
  .union([z.int(), z.string().max(64)])
  .meta({ 'x-kubernetes-int-or-string': true, maxLength: 64 })

const Report = z
  .object({
    model: ObjectName.describe(
      "The EdgeModel whose predictions are reported. The node's agent runs it on each new row or window of rows. It must be in the same namespace, set `inputs`, and be served on the profile's nodes.",
    ),
    intervalSeconds: seconds(1, 86_400)
      .optional()
      .describe(
        'Minimum time between two updates of a twin, to save traffic. If unset, changes are sent at once.',
      ),
  })
  .describe(
    "Sends each device's name, latest prediction and actuator state to the hub. The hub serves this record, the device's twin, to applications. Readings stay on the node. Logits are converted to probabilities, and an actuator's payload is cut to 256 characters. Requires `sensor`.",
  )

export const Dataset = z
  .object({
    name: ObjectName.describe('Name that FederatedRounds refer to.'),
    sensor: ShortName.optional().describe(
      'Sensor of this profile whose readings form the data set, reread in each round. Mutually exclusive with hostPath.',
    ),
    report: Report.optional(),
    hostPath: z
      .string()
      .max(1024)
      // On the API server, the CEL rules below enforce this path format.
      .refine((path) => IS_PLAIN.test(path), `must be an absolute path ${LETTERS}`)
      .optional()
      .describe(
        'Absolute path on every node of the profile. It names a file, such as /srv/x.csv, or a directory if `files` is set. Training pods mount the directory read-only; for a file, they mount its parent directory, but a container trainer gets only the file. The directory cannot be /. Each row of a table is a sample. Nodes detect the format from the content.',
      ),
    files: patternString(
      new RegExp(`^${PATTERN_PART}([/]${PATTERN_PART})*$`),
      256,
      'a file pattern, such as counts-*.csv or site=*/*.parquet, without hidden or parent directories, control characters, brackets, backslashes or $',
    )
      .optional()
      .describe(
        'Glob of the files to read in hostPath, such as counts-*.csv, site=*/day=*/*.parquet or **/*.parquet. **/* matches all files. The files form one table, and may differ in format. They are read in natural name order (2 before 10). A subdirectory named like site=north adds the column `site`. If `labels` is set, each file is one sample instead.',
      ),
    allowTrainers: z
      .boolean()
      .optional()
      .describe(
        'If true, the container trainers that the chart allows may read this data set. Such a trainer could send the data elsewhere. It gets the file in hostPath, or the whole directory if `files` is set. The trainer parses the data itself, so the data may have any format. Default: false.',
      ),
    labels: DatasetLabels.optional(),
    cacheSize: Quantity.optional().describe(
      "For images and audio: disk space on each node for caching a campaign's decoded samples. If the model's first layers are frozen, a second cache of the same size holds their output. 0 turns both caches off. Default: 2Gi.",
    ),
    labelColumns: z
      .array(ColumnName)
      .min(1)
      .max(1024)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe(
        "The columns that have the labels. With the loss SoftmaxCrossEntropy, name one column of integer classes, counted from 0. With other losses, the columns hold numbers. If a column holds an array, each element is a label. If unset, the EdgeModel's outputs[].column names the label.",
      ),
    weightColumn: ColumnName.optional().describe(
      "Column that says how much each sample counts in losses, metrics and baselines, from 0 to 1e12. A weight of 0 skips the sample. The column is not an input by default. If a sample spans several rows, its weight comes from the row that has its first label. Weights apply only among the samples of one node, so they do not change how much that node's update counts. They also do not affect scales, `Balanced` class weights or anomaly thresholds. If the campaign has `privacy`, metrics ignore the weights too. Container trainers do not get the weights.",
    ),
    csv: CsvSettings.optional(),
    sqlite: SqliteSettings.optional(),
    sheet: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe('Name of the sheet to read in Excel workbooks. Default: the first visible one.'),
    missing: z
      .array(MissingValue)
      .min(1)
      .max(64)
      .meta({ 'x-kubernetes-list-type': 'atomic' })
      .optional()
      .describe(
        'Further strings and numbers that mean a missing value, such as "?", Offline or -200. Put a number with a decimal point in quotes. Empty cells, NA, NaN, INF, null and similar are always missing.',
      ),
    rename: z
      .record(z.string().max(256), ColumnName)
      .meta({ maxProperties: 256 })
      .optional()
      .describe('Maps column names in the files to the names used by the EdgeModel and labelColumns.'),
    where: z
      .record(z.string().min(1).max(256), z.array(CellValue).min(1).max(64))
      .meta({ maxProperties: 8 })
      .optional()
      .describe(
        'Filters the rows. Maps each column to its allowed values, such as { Quality: [Good] }. A row is kept only if it matches in every listed column. The comparison ignores case and a trailing .0, and happens before columns[].values replaces any cell. With `longForm`, where each row is one measurement, a row that does not match counts as a bad reading, like one outside `validRange`.',
      ),
    time: DataTime.optional(),
    calendar: Calendar.optional(),
    groupBy: GroupBy.optional(),
    longForm: LongForm.optional(),
    log: Log.optional(),
    ...PREPARATION_FIELDS,
    reread: z
      .enum(['Never', 'EachRound'])
      .optional()
      .describe(
        'Never: a pod reads the data once, when it first trains. EachRound: it rereads the data before each round. Default: Never.',
      ),
    minCellCount: z
      .int()
      .min(1)
      .max(1_000_000)
      .optional()
      .describe(
        'In a Statistics task, a node does not report a bin, category or group that has fewer rows than this. A campaign can raise this minimum but not lower it. Default: 10.',
      ),
  })
  .meta(
    validations(
      rule('has(self.hostPath) != has(self.sensor)', 'must set exactly one of hostPath and sensor'),
      ...FILE_FIELDS.map((field) =>
        rule(`!has(self.sensor) || !has(self.${field})`, 'requires hostPath and cannot be used with sensor', {
          fieldPath: `.${field}`,
        }),
      ),
      rule('!has(self.report) || has(self.sensor)', 'requires sensor: files have no devices to report on', {
        fieldPath: '.report',
      }),
      ...MEDIA_RULES,
      ...PREPARATION_RULES,
      rule(`!has(self.sensor) || !${ALLOWS_TRAINERS}`, 'requires hostPath and cannot be used with sensor', {
        fieldPath: '.allowTrainers',
      }),
      rule('!has(self.calendar) || has(self.time) || has(self.sensor)', 'requires time or sensor', {
        fieldPath: '.calendar',
      }),
      rule('!has(self.log) || has(self.time)', 'requires hostPath and time', { fieldPath: '.log' }),
      rule('!has(self.longForm) || has(self.time)', 'requires time, which groups values into rows', {
        fieldPath: '.longForm',
      }),
      rule(
        '!has(self.longForm) || !has(self.weightColumn)',
        'cannot be used with longForm, where several lines form a row: remove one of them',
        { fieldPath: '.weightColumn' },
      ),
      // Training pods mount the file's directory, which must not be the node's root.
      rule(
        `!has(self.hostPath) || has(self.files) || self.hostPath.matches(r'^(${PART}){2,}$')`,
        `must be an absolute file path outside /, such as /srv/x.csv, ${LETTERS}; or a directory, if files is set`,
        { fieldPath: '.hostPath', value: 'self.hostPath' },
      ),
      rule(
        `!has(self.hostPath) || !has(self.files) || self.hostPath.matches(r'^(${PART})+$')`,
        `must be an absolute directory path, such as /srv/counts, ${LETTERS}`,
        { fieldPath: '.hostPath', value: 'self.hostPath' },
      ),
      fileFormatRule('csv', 'CSV files', [...OTHERS, ...SQLITE]),
      fileFormatRule('sheet', 'Excel workbooks', [...CSV, ...OTHERS, ...ARROW, ...SQLITE]),
      fileFormatRule('sqlite', 'SQLite databases', [...CSV, ...OTHERS]),
      rule(
        `!has(self.hostPath) || has(self.files) || !(has(self.csv) || has(self.sqlite)) || !self.hostPath.matches(r'[.](${ARROW.join('|')})$')`,
        'csv and sqlite do not apply to Arrow files: remove them',
      ),
    ),
  )
  .describe('A data set that is stored on the nodes and never leaves them.')
export type Dataset = z.output<typeof Dataset>
