// Schema of TRIBUTARY_DATASET. The DeviceProfile supplies the location, and the EdgeModel selects the columns.
import { isAbsolute, normalize, relative } from 'node:path'

import * as z from 'zod'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { AudioSettings, Augmentation, ImageSettings } from '#training/data/media.ts'
import { TIME_FORMATS } from './time/parse-time.ts'
import { ReadingRules } from './readings/rules.ts'
import { isValidPattern } from './time/pattern.ts'
import { CalendarSettings } from './time/calendar.ts'

const ColumnName = z.string().min(1).max(256)

const CsvConfiguration = z.strictObject({
  delimiter: z.enum([',', ';', '\t', '|', ' ']).optional(),
  decimal: z.enum(['.', ',']).optional(),
  encoding: z.string().refine(isKnownEncoding, 'expected an encoding such as Windows-1250').optional(),
  skipLines: z.array(z.int().min(1)).max(1024).optional(),
  comment: z.string().min(1).max(8).optional(),
  header: z.array(ColumnName).min(2).max(4096).optional(),
})

const RelativePath = z
  .string()
  .regex(/^[^./][^/]*(\/[^./][^/]*)*$/, 'expected a path without hidden or parent directories')

const FolderLabels = z.strictObject({
  type: z.enum(['Folder', 'Table', 'LabelStudio', 'Parquet', 'Masks', 'None']),
  level: z.int().optional(),
  file: RelativePath.optional(),
  fileColumn: ColumnName.optional(),
  directory: RelativePath.optional(),
  suffix: z.string().min(1).max(64).optional(),
  colors: z
    .array(z.strictObject({ color: z.string().regex(/^#[\da-f]{6}$/i), class: ColumnName }))
    .max(256)
    .optional(),
})

const ListPadding = z.strictObject({
  size: z.int().min(1).max(65_536),
  value: z.number().optional(),
  mask: ColumnName.optional(),
  cut: z.literal(true).optional(),
})

const WindowShape = z.strictObject({
  rows: z.int().min(1).max(10_000),
  order: z.enum(['RowsFirst', 'ColumnsFirst']),
})

/** An entry without columns takes the image or recording. */
const NamedInput = z.strictObject({
  name: z.string().min(1).max(256),
  columns: z.array(ColumnName).min(1).max(4096).optional(),
  window: WindowShape.optional(),
})

const Cell = z.union([z.string().max(256), z.number()])

const ColumnRules = ReadingRules.extend({
  unit: z.string().min(1).optional(),
  values: z
    .array(z.strictObject({ text: z.string().max(256), value: Cell }))
    .max(256)
    .optional(),
  scale: z.number().optional(),
  offset: z.number().optional(),
  whenUnknown: z.enum(['Refuse', 'Missing']).optional(),
})

const OwnFields = z.strictObject({
  /** Path inside the pod. The file name may be a glob pattern, such as counts-*.csv. */
  path: z.string().regex(/^\/.*[^/]$/, 'expected the absolute path of a file'),
  labelColumns: z.array(ColumnName).max(1024),
  /** The column of sample weights. */
  weightColumn: ColumnName.optional(),
  /** The model takes no labels. `labelColumns` are then neither read nor used as default features. */
  unlabeled: z.literal(true).optional(),
  /** The model computes its own loss and may take no labels, so `labelColumns` may be empty. */
  optionalLabels: z.literal(true).optional(),
  /** The columns in model input order. The default is every non-label column, in file order. */
  featureColumns: z.array(ColumnName).min(1).max(4096).optional(),
  /** What each of several model inputs takes from `featureColumns` and `window`. */
  inputs: z.array(NamedInput).max(16).optional(),
  /** Feature columns whose missing values the model imputes. */
  optionalColumns: z.array(ColumnName).max(4096).optional(),
  /** Category names of each categorical feature. The model receives a category's index, not its name. */
  featureCategories: z.record(ColumnName, z.array(z.string().max(256)).min(2).max(1024)).optional(),
  /** Reads a value that is not among its column's categories as the index after the last category. */
  otherCategory: z.literal(true).optional(),
  /** For Statistics tasks: cells with fewer rows are suppressed. */
  minCellCount: z.int().min(1).optional(),
  /** Declared number of elements of array features. */
  featureSizes: z.record(ColumnName, z.int().min(1)).optional(),
  /** The feature and label columns whose lists are padded. */
  padding: z.record(ColumnName, ListPadding).optional(),
  /** Class names in the label columns, class 0 first. Default: labels are numeric. */
  labelClasses: z.array(ColumnName).min(2).max(1024).optional(),
  /** Thresholds that turn numeric labels into classes. A value at or above the first threshold gets class 0. */
  labelLimits: z.array(z.number()).min(1).max(64).optional(),
  /** Forecast horizon: the label is taken this many rows after the last input row. */
  ahead: z.int().min(1).max(100_000).optional(),
  /** Number of consecutive rows in a forecast's label, starting at `ahead`. */
  steps: z.int().min(1).max(10_000).optional(),
  /** Label values that count in neither loss nor metrics. */
  ignoredLabels: z.array(z.number()).min(1).max(64).optional(),
  /** The model scales its labels, so their magnitude needs no warning. */
  scaledLabels: z.literal(true).optional(),
  /** Makes a random split stratified. Edge controllers relay the split as RANDOM. */
  stratified: z.literal(true).optional(),
  /** Makes a random split hold out whole groups. */
  splitsGroups: z.literal(true).optional(),
  /** See RowKeySettings. A pod takes this from its Rows guarantee. */
  protectedUnit: z.strictObject({ groupBy: z.array(ColumnName).readonly().optional() }).optional(),
  /** Builds each sample from several rows. Default: one row per sample. */
  window: z
    .strictObject({
      ...WindowShape.shape,
      everySeconds: z.number().gt(0).optional(),
      maximumGapSeconds: z.number().gt(0).optional(),
    })
    .optional(),
  time: z
    .strictObject({
      column: ColumnName,
      timeOfDayColumn: ColumnName.optional(),
      format: z.enum(TIME_FORMATS).default('Auto'),
      pattern: z
        .string()
        .max(64)
        .refine(isValidPattern, 'expected each part of a time at most once')
        .optional(),
      timeZone: z.string().min(1).max(64).default('UTC'),
    })
    .optional(),
  calendar: CalendarSettings.optional(),
  /** Columns that identify a row's group, such as a device id. */
  groupBy: z.array(ColumnName).min(1).max(8).optional(),
  /** Long form: each row holds one value of one tag, and feature and label names refer to tags. */
  longForm: z
    .strictObject({
      tagColumn: ColumnName,
      valueColumn: ColumnName.optional(),
      stepSeconds: z.number().gt(0).optional(),
    })
    .optional(),
  csv: CsvConfiguration.optional(),
  sqlite: z.strictObject({ table: z.string().min(1).max(256) }).optional(),
  sheet: z.string().min(1).max(256).optional(),
  /** Additional strings and numbers that mark a missing value. */
  missing: z
    .array(z.union([z.string().max(64), z.number()]))
    .max(64)
    .optional(),
  /** Maps column names in the file to names in the manifests. */
  rename: z.record(z.string().max(256), ColumnName).optional(),
  /** The values that a row must have, by column. */
  where: z.record(ColumnName, z.array(Cell).min(1).max(64)).optional(),
  /** Set by a site: `where` must keep this many rows, and leave out none or this many. */
  minFilteredRows: z.int().min(1).optional(),
  /** Set by a site: the columns that identify a row's person. Minimum counts then count people instead of rows. */
  person: z.array(ColumnName).min(1).max(8).optional(),
  /** Set by a site: the only columns that the reader may infer to hold tags, values or times of day. */
  inferableColumns: z.array(ColumnName).optional(),
  /** Whether the rows are sensor readings stored by a collector. */
  collected: z.literal(true).optional(),
  /** The interval that each row covers, starting at its timestamp. The rows of files are reduced to it. */
  stepSeconds: z.number().gt(0).optional(),
  /** Columns that are read like a sensor's properties. */
  columns: z.array(ColumnRules).max(256).optional(),
  fillSteps: z.boolean().optional(),
  /** Makes each file a sample, and says where its label is. */
  labels: FolderLabels.optional(),
  /** Says that `groupBy` names columns of the label table. */
  groupsFiles: z.literal(true).optional(),
  /** With `labels`: the end of `path` that is below the data set's directory. Default: from the first wildcard. */
  files: RelativePath.optional(),
  /** Set by a site: a second pattern like `path`, in the same directory. A file must match both. */
  onlyFiles: z.string().optional(),
  /** The file holds a camera's frames. The table settings apply to the file with their labels. */
  frames: z.literal(true).optional(),
  /** As in the EdgeModel's inputs. The model's input shape supplies what they leave out. */
  image: ImageSettings.optional(),
  audio: AudioSettings.optional(),
  augmentation: Augmentation.optional(),
  /** Limit of each cache of samples on disk; 0 turns them off. Default: DEFAULT_CACHE_BYTES. */
  cacheBytes: z.int().min(0).optional(),
  /** With `EachRound`, the data may grow and is read again before every round. */
  reread: z.enum(['Never', 'EachRound']).optional(),
  /** Limit on the decompressed file size. */
  maximumBytes: z
    .int()
    .min(1)
    .default(4 * 1024 ** 3),
  maximumRows: z.int().min(1).default(50_000_000),
})

/** The settings with which a table of delayed labels is read. */
const LABEL_TABLE_FIELDS = {
  csv: true,
  sqlite: true,
  sheet: true,
  missing: true,
  rename: true,
  where: true,
  time: true,
  groupBy: true,
  longForm: true,
  columns: true,
  stepSeconds: true,
  fillSteps: true,
  collected: true,
} as const

const Instant = z.iso.datetime({ offset: true })

const LabelTable = OwnFields.pick({
  path: true,
  onlyFiles: true,
  inferableColumns: true,
  minFilteredRows: true,
  ...LABEL_TABLE_FIELDS,
}).extend({
  log: z
    .strictObject({
      completeFrom: Instant.optional(),
      completeUntil: z.enum(['LastRow', 'FileTime']).or(Instant).optional(),
      lagSeconds: z.number().min(0).optional(),
    })
    .optional(),
})
export type LabelTable = z.infer<typeof LabelTable>

const Fields = OwnFields.extend({
  /** Delayed labels. A sample gets its group's next label if that label arrives in time. */
  labelsFrom: z
    .strictObject({
      /** Another sensor's file in the same directory. */
      file: z
        .string()
        .regex(/^[^/]+$/, 'expected the name of a file')
        .optional(),
      /** Any other table. */
      table: LabelTable.optional(),
      withinSeconds: z.number().gt(0),
      /** Set by a site: the read fails if the labels come from fewer than this many rows of the label table. */
      minRows: z.int().min(1).optional(),
      /** The label that every row gives. Default: the row's label column. */
      label: z.string().min(1).max(256).optional(),
      /** The label to use if none arrives in time. Default: the sample is unlabeled. */
      otherwise: z.string().min(1).max(256).optional(),
    })
    .refine(
      ({ file, table }) => (file === undefined) !== (table === undefined),
      'expected either file or table',
    )
    .optional(),
})

export const DEFAULT_CACHE_BYTES = 2 * 1024 ** 3

export const NO_LABEL_COLUMN =
  'no label column is set; name it in the EdgeModel outputs or the DeviceProfile labelColumns'

export const DatasetConfiguration = Fields.refine(
  ({ labelColumns, unlabeled, optionalLabels, labels, frames }) =>
    unlabeled ?? optionalLabels ?? ((labels ?? frames) !== undefined || labelColumns.length > 0),
  { error: NO_LABEL_COLUMN, path: ['labelColumns'] },
)
export type DatasetConfiguration = z.infer<typeof DatasetConfiguration>

/** Parses the value of TRIBUTARY_DATASET. The data path must be inside `dataDir`. */
export function readDatasetConfiguration(json: string, dataDir: string): DatasetConfiguration {
  let value: unknown
  try {
    value = JSON.parse(json)
  } catch {
    throw new TrainingFailure('DatasetUnreadable', 'data set configuration: expected a JSON object')
  }
  const result = DatasetConfiguration.safeParse(value)
  if (!result.success) {
    throw new TrainingFailure('DatasetUnreadable', `data set configuration: ${z.prettifyError(result.error)}`)
  }
  const inside = relative(dataDir, normalize(result.data.path))
  if (inside === '' || inside.startsWith('..') || isAbsolute(inside)) {
    const { path } = result.data
    throw new TrainingFailure(
      'DatasetUnreadable',
      `data set configuration: path ${path} is not in ${dataDir}`,
    )
  }
  return result.data
}

function isKnownEncoding(label: string): boolean {
  try {
    return new TextDecoder(label) instanceof TextDecoder
  } catch {
    return false
  }
}
