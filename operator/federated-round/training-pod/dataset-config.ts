// Derives a node's data set configuration from the EdgeModel's inputs and outputs and from the DeviceProfile.
import { basename } from 'node:path'
import { parseQuantity } from '#crds/common/quantity.ts'
import type { FileDataset } from '#crds/device-profile/readings.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { needsSurvey } from '#crds/edge-model/inputs.ts'
import {
  type ResolvedInput as Input,
  type ResolvedPadding,
  resolvePadding,
} from '#crds/edge-model/resolve-padding.ts'
import type { SurveyPlan } from '#federation/wire/generated/tributary.ts'
import { memoize } from '#util/memoize.ts'
import { mergeInputs } from '#training/data/inputs.ts'
import type { WindowShape } from '#training/data/windows.ts'
import type { Augmentation, MediaSettings } from '#training/data/media.ts'
import { ROW_FIELDS } from '#crds/device-profile/dataset.ts'

type ListPadding = ResolvedPadding & { size: number }
type Output = NonNullable<EdgeModelSpec['outputs']>[number]

export interface ModelDataConfig extends MediaSettings {
  /** The campaign's augmentation, unless it changes nothing. */
  augmentation?: Augmentation
  /** Input columns in order. If absent, all columns except the labels are used, in file order. */
  featureColumns?: readonly string[]
  /** What each entry of spec.inputs takes, if there are several. The other fields then describe all of them together. */
  inputs?: { name: string; columns?: string[]; window?: WindowShape }[]
  /** Input columns that may have missing values, which the model imputes. */
  optionalColumns?: readonly string[]
  /** Category names of each categorical column; the model receives a category's index. */
  featureCategories?: Readonly<Record<string, readonly string[]>>
  /** For Statistics tasks: an undeclared category is counted instead of rejected. */
  otherCategory?: true
  /** Declared number of elements of array columns. */
  featureSizes?: Readonly<Record<string, number>>
  /** The input and label columns whose lists are padded. */
  padding?: Readonly<Record<string, ListPadding>>
  /** Overrides the label columns of the data set. */
  labelColumns?: string[]
  /** Class names in the label columns, class 0 first. If absent, labels are numeric. */
  labelClasses?: readonly string[]
  /** Descending thresholds for numeric labels. A label's class is the number of thresholds that it falls below. */
  labelLimits?: readonly number[]
  /** Forecast horizon: the label comes from this many rows after the last input row. */
  ahead?: number
  /** Number of consecutive rows in a forecast's label. */
  steps?: number
  /** Label values that do not count. */
  ignoredLabels?: readonly number[]
  /** The model scales its labels. Nodes still feed raw values. */
  scaledLabels?: true
  /** The model takes no labels. */
  unlabeled?: true
  /** Only the compiled model can tell whether it takes labels. */
  optionalLabels?: true
  /** Selects the Stratified split, which edge controllers relay as Random. */
  stratified?: true
  /** Selects the Groups split. */
  splitsGroups?: true
  /** Set only by commands that read the data themselves, for a campaign with a Rows guarantee. */
  protectedUnit?: { readonly groupBy?: readonly string[] | undefined } | undefined
  /** The label arrives later, in another data set for the same device. */
  later?: NonNullable<Output['later']>
  /** Combines several rows into a sample. If absent, each row is a sample. */
  window?: Input['window']
}

export const getModelDataConfig = memoize(
  (spec: Pick<EdgeModelSpec, 'inputs' | 'outputs'>): ModelDataConfig => {
    const inputs = resolvePadding(spec.inputs)
    const output = spec.outputs?.[0]
    return {
      ...toInputConfig(inputs),
      ...(inputs.length > 1 && toNamedConfig(inputs)),
      ...(output && toLabelConfig(output)),
      ...toPaddingConfig(inputs, output),
    }
  },
)

function toPaddingConfig(inputs: readonly Input[], { column, padding: label }: Output = {}): ModelDataConfig {
  const padded = new Map<string, ListPadding>()
  if (label) padded.set(column ?? '', { size: label.size, ...(label.tooLong === 'Cut' && { cut: true }) })
  for (const { name, size = 1, padding } of mergeInputs(inputs).columns ?? [])
    if (padding) padded.set(name, { size, ...padding })
  return padded.size > 0 ? { padding: Object.fromEntries(padded) } : {}
}

function toInputConfig(inputs: readonly Input[]): ModelDataConfig {
  const { columns = [], window, ...media } = mergeInputs(inputs)
  const all = inputs.flatMap((input) => input.columns ?? [])
  // A column may be missing only if every input that takes it imputes it.
  const required = new Set(
    all.flatMap(({ name, missing }) => (missing && missing.type !== 'Refuse' ? [] : name)),
  )
  const optional = columns.filter(({ name }) => !required.has(name))
  const categorical = columns.flatMap(({ name, categories }) =>
    categories ? [[name, categories] as const] : [],
  )
  const sizes = all.flatMap(({ name, size }) => (size ? [[name, size] as const] : []))
  return {
    ...(columns.length > 0 && { featureColumns: columns.map(({ name }) => name) }),
    ...(optional.length > 0 && { optionalColumns: optional.map(({ name }) => name) }),
    ...(categorical.length > 0 && { featureCategories: Object.fromEntries(categorical) }),
    ...(sizes.length > 0 && { featureSizes: Object.fromEntries(sizes) }),
    ...(window && { window }),
    ...media,
  }
}

function toNamedConfig(inputs: readonly Input[]): ModelDataConfig {
  const { window: longest } = mergeInputs(inputs)
  return {
    // Each input picks its values from these rows in its own order.
    ...(longest && { window: { ...longest, order: 'RowsFirst' } }),
    inputs: inputs.map(({ name = '', columns, window }) => ({
      name,
      ...(columns && { columns: columns.map((column) => column.name) }),
      ...(window && { window: { rows: window.rows, order: window.order } }),
    })),
  }
}

interface CampaignSettings {
  readonly training?:
    | {
        readonly augmentation?: Augmentation | undefined
        readonly loss?:
          | {
              readonly type: string
              readonly model?: { readonly labels?: readonly string[] | undefined } | undefined
            }
          | undefined
      }
    | undefined
  readonly evaluation?: { readonly split?: string | undefined } | undefined
}

/** Adds the campaign's needs to the model's. Returns the same object for the same needs, so that it can be a cache key. */
export function withCampaignSettings(config: ModelDataConfig, spec: CampaignSettings): ModelDataConfig {
  const loss = spec.training?.loss
  const labeled = loss?.type === 'Model' ? withLabelInputs(config, loss.model?.labels) : config
  const split = SPLIT_SETTINGS[spec.evaluation?.split ?? '']?.(labeled) ?? labeled
  return spec.training?.augmentation ? withAugmentation(spec.training.augmentation)(split) : split
}

const withAugmentation = memoize(({ horizontalFlip, ...others }: Augmentation) => {
  const augmentation = { ...(horizontalFlip && { horizontalFlip }), ...others }
  return memoize((config: ModelDataConfig): ModelDataConfig =>
    Object.keys(augmentation).length > 0 ? { ...config, augmentation } : config,
  )
})

function withLabelInputs(config: ModelDataConfig, inputs: readonly string[] | undefined): ModelDataConfig {
  if (!inputs) return withOptionalLabels(config)
  return inputs.length === 0 ? withoutLabels(config) : config
}

const withOptionalLabels = memoize((config: ModelDataConfig): ModelDataConfig => ({
  ...config,
  optionalLabels: true,
}))
const withoutLabels = memoize((config: ModelDataConfig): ModelDataConfig => ({ ...config, unlabeled: true }))
const SPLIT_SETTINGS: Partial<Record<string, (config: ModelDataConfig) => ModelDataConfig>> = {
  Stratified: memoize((config: ModelDataConfig): ModelDataConfig => ({ ...config, stratified: true })),
  Groups: memoize((config: ModelDataConfig): ModelDataConfig => ({ ...config, splitsGroups: true })),
}

/** The data set configuration sent to a node: the DeviceProfile's description merged with the model's needs. */
export type NodeDataset = Omit<
  FileDataset,
  'name' | 'labelColumns' | 'cacheSize' | 'allowTrainers' | 'report' | 'log'
> &
  Omit<ModelDataConfig, 'later'> & {
    labelColumns: string[]
    labelsFrom?: LabelsFrom
    cacheBytes?: number
    groupsFiles?: true
  }

/** The others describe samples, or who may read them. */
const LABEL_TABLE_FIELDS = [
  'hostPath',
  'files',
  'log',
  'csv',
  'sqlite',
  'sheet',
  'missing',
  'rename',
  'where',
  'time',
  'groupBy',
  'longForm',
  'columns',
  'stepSeconds',
  'fillSteps',
  'collected',
] as const
type LabelTable = Pick<FileDataset, (typeof LABEL_TABLE_FIELDS)[number]>

/** Delayed labels are in another sensor's `file` in the data set's directory, or in any `table`. */
type LabelsFrom = Omit<NonNullable<Output['later']>, 'dataset'> & { file?: string; table?: LabelTable }

/** If the model needs labels and neither it nor the profile names their column, the node reports the error. */
export function buildNodeDataset(
  {
    name: _name,
    allowTrainers: _allowed,
    report: _report,
    log: _log,
    labelColumns = [],
    minCellCount,
    cacheSize,
    ...described
  }: FileDataset,
  { later, ...model }: ModelDataConfig,
  datasets: readonly FileDataset[] = [],
): NodeDataset {
  const cacheBytes = parseQuantity(cacheSize)
  return {
    // Keep the key order: see serializeDataset in profile-config.ts.
    ...described,
    ...inferLabels(described, model),
    // These two keys stay for the same reason: the text must match that in running pods.
    ...(described.stepSeconds && !described.collected && { columns: described.columns ?? [] }),
    ...(described.labels && described.groupBy && { groupsFiles: true }),
    labelColumns,
    ...model,
    // Only Statistics pods get the floor, so editing it replaces no training pod.
    ...(model.otherCategory && minCellCount !== undefined && { minCellCount }),
    ...(later && resolveLabels(later, described.collected === true, datasets)),
    ...(cacheBytes !== undefined && { cacheBytes: toSafeSize(cacheBytes) }),
  }
}

/** A model of images or audio can only take the media that are inside a Parquet file. */
export function inferLabels(
  dataset: Omit<FileDataset, 'name'>,
  { image, audio }: MediaSettings,
): Pick<FileDataset, 'labels'> {
  const isPlain = !dataset.labels && !ROW_FIELDS.some((field) => Reflect.get(dataset, field) !== undefined)
  const isParquet = (dataset.files ?? dataset.hostPath).endsWith('.parquet')
  return (image ?? audio) && isPlain && isParquet ? { labels: { type: 'Parquet' } } : {}
}

/** A container trainer gets only the location, so editing any other field replaces none of its pods. */
export function buildTrainerDataset({ hostPath, files }: FileDataset): NodeDataset {
  return { hostPath, ...(files !== undefined && { files }), labelColumns: [] }
}

const toSafeSize = (bytes: number): number =>
  Math.min(Math.max(Math.floor(bytes), 0), Number.MAX_SAFE_INTEGER)

function resolveLabels(
  { dataset, ...others }: NonNullable<ModelDataConfig['later']>,
  isCollected: boolean,
  datasets: readonly FileDataset[],
): Pick<NodeDataset, 'labelsFrom' | 'reread'> {
  const found = datasets.find(({ name }) => name === dataset)
  if (!found) return {}
  if (isCollected && found.collected) return { labelsFrom: { file: basename(found.hostPath), ...others } }
  const table = Object.fromEntries(LABEL_TABLE_FIELDS.map((field) => [field, found[field]])) as LabelTable
  const { reread } = found
  // Both are read together.
  return { labelsFrom: { table, ...others }, ...(reread === 'EachRound' && { reread }) }
}

function toLabelConfig(output: Output): ModelDataConfig {
  const { ahead, classes, below, later, column = later && 'label' } = output
  return {
    ...(column !== undefined && { labelColumns: [column] }),
    ...(ahead !== undefined && { ahead }),
    ...(later && { later }),
    // With thresholds, class names are just names for numeric ranges. They do not appear in the data.
    ...(below ? { labelLimits: below } : classes && { labelClasses: classes }),
    ...toTargetConfig(output),
  }
}

function toTargetConfig({ steps = 1, ignore, scale, reconstruct }: Output): ModelDataConfig {
  return {
    ...(steps > 1 && { steps }),
    ...(ignore && { ignoredLabels: ignore }),
    ...(scale && scale.type !== 'None' && { scaledLabels: true }),
    ...(reconstruct && { unlabeled: true }),
  }
}

export function countColumns({ inputs = [] }: Pick<EdgeModelSpec, 'inputs'>): number {
  return new Set(resolvePadding(inputs).flatMap(({ columns = [] }) => columns.map(({ name }) => name))).size
}

/** Counts the classes and columns to survey. Columns and labels are surveyed only if the model needs their scale. */
export function getSurveyShape({
  inputs = [],
  outputs = [],
}: Pick<EdgeModelSpec, 'inputs' | 'outputs'>): Pick<SurveyPlan, 'columns' | 'classes' | 'labels'> {
  const columns = resolvePadding(inputs).flatMap((input) => input.columns ?? [])
  const [{ classes, below, scale } = {}] = outputs
  return {
    columns: columns.some(needsSurvey) ? countColumns({ inputs }) : 0,
    classes: below ? below.length + 1 : (classes?.length ?? 0),
    ...(needsSurvey({ scale }) && { labels: 1 }),
  }
}
