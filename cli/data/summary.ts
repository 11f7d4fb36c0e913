// Summarizes a table: column ranges, class counts and example rows. Pure.
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { hasClassLabels } from '#data-readers/label-notes.ts'
import type { SampleTable } from '#data-readers/read.ts'
import { type Arrays, expandArrays, inferArrayShape } from '#data-readers/table/arrays.ts'
import type { Rows } from '#data-readers/table/table.ts'
import { createInputReader } from '#data-readers/windows/inputs.ts'
import { toShortestDecimal } from '#util/text/float32.ts'
import { sumBy } from '#util/sum.ts'
import { resolvePadding } from '#crds/edge-model/resolve-padding.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'
import type { TrainingManifest } from '#training/index.ts'
import { formatInputContent } from '../output/inputs.ts'
import type { Target } from './plan.ts'

type Output = NonNullable<EdgeModelSpec['outputs']>[number]

export interface Column {
  readonly name: string
  readonly role: 'input' | 'label' | 'weight'
  /** Set for an array that a manifest names as a whole. The other fields then cover all its elements. */
  readonly shape?: readonly number[]
  /** Null if all values are missing. Categories and classes are numbered from 0. */
  readonly minimum: number | null
  readonly maximum: number | null
  readonly missingShare: number
}

export interface ClassCount {
  readonly name: string
  /** Counts label values if a sample has several. */
  readonly samples: number
}

export interface Example {
  /** Flattened and unscaled; null marks a missing value. */
  readonly inputs: readonly (number | null)[]
  /** Null marks an ignored value. */
  readonly labels: readonly (number | null)[]
  /** Timestamps of the sample's first and last rows. Absent unless the data set has a `time` column with dates. */
  readonly times?: readonly [string, string]
}

/** Above this many distinct values, integer labels are numeric, unless the loss function implies classes. */
const MAX_GUESSED_CLASSES = 32
const MAX_TIME_MS = 8.64e15

export function describeColumns(
  table: Pick<Rows, 'arrays' | 'rows' | 'features' | 'featureColumns' | 'labels' | 'weights'>,
  {
    labelColumns,
    unlabeled,
    weightColumn = '',
  }: Pick<NodeDataset, 'labelColumns' | 'unlabeled' | 'weightColumn'>,
): Column[] {
  const { arrays } = table
  // Delayed labels come from another data set and are not in this table.
  const labels = unlabeled || (table.labels.length === 0 && table.rows > 0) ? [] : labelColumns
  return [
    ...mergeArrays(describeMatrix(table.features, table.featureColumns, 'input'), arrays),
    ...mergeArrays(describeMatrix(table.labels, expandArrays(labels, arrays), 'label'), arrays),
    ...(table.weights ? describeMatrix(table.weights, [weightColumn], 'weight') : []),
  ]
}

function mergeArrays(columns: readonly Column[], arrays: Arrays = new Map()): Column[] {
  const owners = new Map([...arrays].flatMap(([array, names]) => names.map((name) => [name, array] as const)))
  const groups = Map.groupBy(columns, (column) => owners.get(column.name) ?? column)
  return [...groups].map(([owner, elements]) =>
    typeof owner === 'string' ? mergeElements(owner, elements) : owner,
  )
}

function mergeElements(name: string, elements: readonly Column[]): Column {
  const limits = elements
    .flatMap(({ minimum, maximum }) => [minimum, maximum])
    .filter((value) => value !== null)
  const pick = (choose: (one: number, other: number) => number): number | null =>
    limits.length === 0 ? null : limits.reduce((one, other) => choose(one, other))
  return {
    name,
    role: elements[0]?.role ?? 'input',
    shape: inferArrayShape(elements.map((element) => element.name)) ?? [elements.length],
    minimum: pick(Math.min),
    maximum: pick(Math.max),
    missingShare: sumBy(elements, ({ missingShare }) => missingShare) / elements.length,
  }
}

/** Says what each model input takes. Says nothing if a single input takes the columns as they are. */
export function explainInputs({ model }: Pick<Target, 'model'>): { inputs?: string[] } {
  const entries = resolvePadding(model?.spec.inputs)
  if (entries.length < 2 && !entries[0]?.columns?.some(({ padding }) => padding)) return {}
  return {
    inputs: entries.map(
      (entry) => (entry.name === undefined ? '' : `${entry.name}: `) + formatInputContent(entry, entries),
    ),
  }
}

/** Explains how the label is derived from the label columns. Empty if they are used as they are. */
export function explainLabel(
  { labels, labelColumns }: SampleTable,
  { model }: Pick<Target, 'model'>,
): string[] {
  const [output = {}] = model?.spec.outputs ?? []
  if (output.reconstruct) return ['none: the model reconstructs its scaled input']
  if (labelColumns.length === 0) return ['none']
  const { ignore, padding } = output
  const ignored = sumBy(labels, (label) => Number(Number.isNaN(label)))
  return [
    ...explainForecast(output),
    ...explainScale(output),
    ...(padding ? [`padded to ${padding.size} with an ignored value`] : []),
    ...(ignore ? [`${ignored} of ${labels.length} values are ignored (${ignore.join(', ')})`] : []),
  ]
}

function explainForecast({ ahead, steps = 1 }: Output): string[] {
  if (ahead === undefined || steps === 1) return []
  return [`${steps} steps, from ${ahead} to ${ahead + steps - 1} rows after the last input row`]
}

function explainScale({ scale }: Output): string[] {
  if (!scale || scale.type === 'None') return []
  return [`scale ${scale.type}: the model learns in scaled units; the values here are raw`]
}

function describeMatrix(values: Float32Array, names: readonly string[], role: Column['role']): Column[] {
  const width = names.length
  const minima = new Float32Array(width).fill(Infinity)
  const maxima = new Float32Array(width).fill(-Infinity)
  const missing = new Uint32Array(width)
  for (let at = 0; at < values.length; at++) {
    const value = values[at] as number
    const column = at % width
    if (Number.isNaN(value)) missing[column] = (missing[column] as number) + 1
    if (value < (minima[column] as number)) minima[column] = value
    if (value > (maxima[column] as number)) maxima[column] = value
  }
  const rows = Math.max(1, values.length / width)
  return names.map((name, column) => ({
    name,
    role,
    minimum: toShortestDecimal(minima[column] as number),
    maximum: toShortestDecimal(maxima[column] as number),
    missingShare: (missing[column] as number) / rows,
  }))
}

export function countClasses(
  { labels, labelColumns, classes }: SampleTable,
  { model, training }: Pick<Target, 'model' | 'training'>,
): ClassCount[] | null {
  if (!mayHaveClasses({ labelColumns, classes }, training?.manifest)) return null
  const counts = new Map(Array.from({ length: classes }, (_, label) => [label, 0]))
  const limit = classes > 0 || training ? Infinity : MAX_GUESSED_CLASSES
  for (const label of labels.filter((value) => !Number.isNaN(value))) {
    counts.set(label, (counts.get(label) ?? 0) + 1)
    if (!Number.isInteger(label) || label < 0 || counts.size > limit) return null
  }
  const names = model?.spec.outputs?.[0]?.classes
  return [...counts]
    .sort(([one], [other]) => one - other)
    .map(([label, samples]) => ({ name: names?.[label] ?? String(label), samples }))
}

/** Several labels per sample are counted only if they are known to be class indices, as in a mask. */
function mayHaveClasses(
  { labelColumns, classes }: Pick<SampleTable, 'labelColumns' | 'classes'>,
  manifest: TrainingManifest | undefined,
): boolean {
  if (labelColumns.length === 0) return false
  if (classes > 0 || manifest?.label.type === 'int32') return true
  return labelColumns.length === 1 && (!manifest || hasClassLabels(manifest))
}

export function takeExamples(
  table: SampleTable,
  count: number,
  { time }: Pick<NodeDataset, 'time'>,
): Example[] {
  const { rows, labels, spans } = table
  const readInputs = createInputReader(table)
  const width = labels.length / rows
  return Array.from({ length: Math.min(count, rows) }, (_, row) => ({
    inputs: Array.from(readInputs(row), toShortestDecimal),
    labels: Array.from(labels.subarray(row * width, (row + 1) * width), toShortestDecimal),
    ...(time && spans && toTimeRange(spans[2 * row] as number, spans[2 * row + 1] as number)),
  }))
}

export function findTimeRange({ times }: Rows): readonly [string, string] | null {
  if (!times?.length) return null
  const first = times.reduce((one, other) => Math.min(one, other))
  const last = times.reduce((one, other) => Math.max(one, other))
  return toTimeRange(first, last).times ?? null
}

function toTimeRange(firstMs: number, lastMs: number): Pick<Example, 'times'> {
  if (Math.max(Math.abs(firstMs), Math.abs(lastMs)) > MAX_TIME_MS) return {}
  return { times: [new Date(firstMs).toISOString(), new Date(lastMs).toISOString()] }
}
