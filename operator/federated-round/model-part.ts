// What an EdgeModel says of the data that it learns from.
import { basename } from 'node:path'
import type { FileDataset } from '#crds/readings.ts'
import type { EdgeModelSpec } from '#crds/edge-model.ts'
import { isLearnt } from '#crds/model-inputs.ts'
import type { SurveyPlan } from '#federation/wire/generated/tributary.ts'
import { once } from '#operator/once.ts'

type Output = NonNullable<EdgeModelSpec['outputs']>[number]

export interface ModelPart {
  /** Columns of its input, in their order; absent: every column but the labels, in the order of the file. */
  featureColumns?: readonly string[]
  /** Those of them whose values may be missing: the model fills them in. */
  optionalColumns?: readonly string[]
  /** Texts of those that hold such; their indices are the numbers that the model takes. */
  featureCategories?: Readonly<Record<string, readonly string[]>>
  /** In place of those of the data set. */
  labelColumns?: string[]
  /** What stands in the label columns, class 0 first; absent: the numbers themselves. */
  labelClasses?: readonly string[]
  /** Of numbers: class 0 from the first on, class 1 below it, and so on. */
  labelLimits?: readonly number[]
  /** The label is that of so many rows after the input's last. */
  ahead?: number
  /** The label is in another data set, about the same device. */
  later?: NonNullable<Output['later']>
  /** Several rows make a sample; absent: one does. */
  window?: NonNullable<EdgeModelSpec['inputs']>[number]['window']
}

export const modelPart = once(({ inputs, outputs }: Pick<EdgeModelSpec, 'inputs' | 'outputs'>): ModelPart => {
  const columns = inputs?.flatMap((input) => input.columns)
  const optional = columns?.filter(({ missing }) => missing && missing.type !== 'Refuse') ?? []
  const [window] = inputs?.map((input) => input.window) ?? []
  const [output] = outputs ?? []
  const listed =
    columns?.flatMap(({ name, categories }) => (categories ? [[name, categories] as const] : [])) ?? []
  return {
    ...(columns && { featureColumns: columns.map(({ name }) => name) }),
    ...(optional.length > 0 && { optionalColumns: optional.map(({ name }) => name) }),
    ...(listed.length > 0 && { featureCategories: Object.fromEntries(listed) }),
    ...(window && { window }),
    ...(output && labelPart(output)),
  }
})

/** What a node is told of its data set: as its DeviceProfile describes it, and what the EdgeModel takes of it. */
export type DatasetPart = Omit<FileDataset, 'name' | 'labelColumns'> &
  Omit<ModelPart, 'later'> & { labelColumns: string[]; labelsFrom?: LabelsFrom }

/** A file beside the data set, with the labels that came later. */
interface LabelsFrom {
  file: string
  withinSeconds: number
  otherwise?: string | undefined
}

/** Where neither names the label the node says so. */
export function datasetPart(
  { name: _name, labelColumns = [], ...described }: FileDataset,
  { later, ...model }: ModelPart,
  datasets: readonly FileDataset[] = [],
): DatasetPart {
  return {
    // Keep the order: see textOfDataset.
    ...{ ...described, labelColumns, ...model },
    ...(later && labelsFrom(later, datasets)),
  }
}

function labelsFrom(
  { dataset, ...others }: NonNullable<ModelPart['later']>,
  datasets: readonly FileDataset[],
): Pick<DatasetPart, 'labelsFrom'> {
  const found = datasets.find(({ name }) => name === dataset)
  return found ? { labelsFrom: { file: basename(found.hostPath), ...others } } : {}
}

function labelPart({ column, ahead, classes, below, later }: Output): ModelPart {
  return {
    ...(column !== undefined && { labelColumns: [column] }),
    ...(ahead !== undefined && { ahead }),
    ...(later && { later }),
    // With limits the classes are names of what nodes make of numbers.
    ...(below ? { labelLimits: below } : classes && { labelClasses: classes }),
  }
}

/** What a survey is of: all columns, where the model learns from them, and the classes. */
export function surveyOf({
  inputs = [],
  outputs = [],
}: Pick<EdgeModelSpec, 'inputs' | 'outputs'>): Pick<SurveyPlan, 'columns' | 'classes'> {
  const columns = inputs.flatMap((input) => input.columns)
  const [{ classes, below } = {}] = outputs
  return {
    columns: columns.some(isLearnt) ? columns.length : 0,
    classes: below ? below.length + 1 : (classes?.length ?? 0),
  }
}
