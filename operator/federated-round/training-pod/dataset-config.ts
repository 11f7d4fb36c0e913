// Derives a node's data set configuration from the EdgeModel's inputs and outputs and from the DeviceProfile.
import { basename } from 'node:path'
import type { FileDataset } from '#crds/device-profile/readings.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { needsSurvey } from '#crds/edge-model/inputs.ts'
import type { SurveyPlan } from '#federation/wire/generated/tributary.ts'
import { memoize } from '#lib/memoize.ts'

type Output = NonNullable<EdgeModelSpec['outputs']>[number]

export interface ModelDataConfig {
  /** Input columns in order. If absent, all columns except the labels are used, in file order. */
  featureColumns?: readonly string[]
  /** Input columns that may have missing values, which the model imputes. */
  optionalColumns?: readonly string[]
  /** Category names of each categorical column; the model receives a category's index. */
  featureCategories?: Readonly<Record<string, readonly string[]>>
  /** Overrides the label columns of the data set. */
  labelColumns?: string[]
  /** Class names in the label columns, class 0 first. If absent, labels are numeric. */
  labelClasses?: readonly string[]
  /** Descending thresholds for numeric labels. A label's class is the number of thresholds that it falls below. */
  labelLimits?: readonly number[]
  /** Forecast horizon: the label comes from this many rows after the last input row. */
  ahead?: number
  /** The label arrives later, in another data set for the same device. */
  later?: NonNullable<Output['later']>
  /** Combines several rows into a sample. If absent, each row is a sample. */
  window?: NonNullable<EdgeModelSpec['inputs']>[number]['window']
}

export const getModelDataConfig = memoize(
  ({ inputs, outputs }: Pick<EdgeModelSpec, 'inputs' | 'outputs'>): ModelDataConfig => {
    const columns = inputs?.flatMap((input) => input.columns)
    const optional = columns?.filter(({ missing }) => missing && missing.type !== 'Refuse') ?? []
    const [window] = inputs?.map((input) => input.window) ?? []
    const [output] = outputs ?? []
    const categorical =
      columns?.flatMap(({ name, categories }) => (categories ? [[name, categories] as const] : [])) ?? []
    return {
      ...(columns && { featureColumns: columns.map(({ name }) => name) }),
      ...(optional.length > 0 && { optionalColumns: optional.map(({ name }) => name) }),
      ...(categorical.length > 0 && { featureCategories: Object.fromEntries(categorical) }),
      ...(window && { window }),
      ...(output && toLabelConfig(output)),
    }
  },
)

/** The data set configuration sent to a node: the DeviceProfile's description merged with the model's needs. */
export type NodeDataset = Omit<FileDataset, 'name' | 'labelColumns'> &
  Omit<ModelDataConfig, 'later'> & { labelColumns: string[]; labelsFrom?: LabelsFrom }

/** The file with delayed labels, in the data set's directory. */
interface LabelsFrom {
  file: string
  withinSeconds: number
  otherwise?: string | undefined
}

/** If neither the profile nor the model names a label column, the node reports the error. */
export function buildNodeDataset(
  { name: _name, labelColumns = [], ...described }: FileDataset,
  { later, ...model }: ModelDataConfig,
  datasets: readonly FileDataset[] = [],
): NodeDataset {
  return {
    // Keep the key order: see serializeDataset in profile-config.ts.
    ...{ ...described, labelColumns, ...model },
    ...(later && resolveLabelFile(later, datasets)),
  }
}

function resolveLabelFile(
  { dataset, ...others }: NonNullable<ModelDataConfig['later']>,
  datasets: readonly FileDataset[],
): Pick<NodeDataset, 'labelsFrom'> {
  const found = datasets.find(({ name }) => name === dataset)
  return found ? { labelsFrom: { file: basename(found.hostPath), ...others } } : {}
}

function toLabelConfig({ column, ahead, classes, below, later }: Output): ModelDataConfig {
  return {
    ...(column !== undefined && { labelColumns: [column] }),
    ...(ahead !== undefined && { ahead }),
    ...(later && { later }),
    // With thresholds, class names are just names for numeric ranges. They do not appear in the data.
    ...(below ? { labelLimits: below } : classes && { labelClasses: classes }),
  }
}

/** Counts the classes and columns to survey. Columns are surveyed only if the model needs their statistics. */
export function getSurveyShape({
  inputs = [],
  outputs = [],
}: Pick<EdgeModelSpec, 'inputs' | 'outputs'>): Pick<SurveyPlan, 'columns' | 'classes'> {
  const columns = inputs.flatMap((input) => input.columns)
  const [{ classes, below } = {}] = outputs
  return {
    columns: columns.some(needsSurvey) ? columns.length : 0,
    classes: below ? below.length + 1 : (classes?.length ?? 0),
  }
}
