// Arranges a table's columns for a model with named inputs. Each column is read once, with the longest window. A sample
// then picks its values from those rows, input by input, in the order of the compiled model.
import { product, sumBy } from '#util/sum.ts'
import { listWindowValues, type WindowShape } from '#training/data/windows.ts'
import type { TrainingManifest } from '#training/manifest.ts'

import { mismatchError } from './dataset-failure.ts'
import type { NamedInputs } from './locate-inputs.ts'
import type { SampleTable } from './read.ts'
import type { TableInputs } from './windows/inputs.ts'

type ModelInput = TrainingManifest['input']

export type FeatureTable = TableInputs &
  Pick<SampleTable, 'path' | 'arrays' | 'inputs' | 'featureSizes' | 'spans'>

/** One input of the model, with the table's values for it. */
export interface InputView extends Pick<FeatureTable, 'path' | 'featureColumns'> {
  readonly window?: WindowShape | undefined
  readonly input: ModelInput
  /** Starts a message about this input. */
  readonly title: string
}

/** Returns the table with the samples that the model takes, and a view for checking each input. Copies no row. */
export function arrangeInputs<Features extends FeatureTable>(
  table: Features,
  input: ModelInput,
): { table: Features; views: InputView[] } {
  const { inputs, path, featureColumns } = table
  if (!inputs) return { table, views: [{ ...table, input, title: '' }] }
  const rows = table.window?.rows ?? 1
  const width = featureColumns.length / rows
  const parts = (input.parts ?? [input]).map(({ name, shape }) => {
    const index = inputs.findIndex((each) => each.name === name)
    const entry = inputs[index]
    if (!entry)
      throw mismatchError(table, `spec.inputs has no entry for the model's input ${JSON.stringify(name)}`)
    const { places, window } = entry
    const offsets = listWindowValues(places, window ?? { rows: 1, order: 'RowsFirst' }).map(
      ({ column, before }) => (rows - 1 - before) * width + column,
    )
    const names = offsets.map((offset) => featureColumns[offset] ?? '')
    const own = { name, shape: [1, ...shape], type: input.type }
    return { offsets, path, window, featureColumns: names, input: own, title: `spec.inputs[${index}]: ` }
  })
  const offsets = Uint32Array.from(parts.flatMap((part) => part.offsets))
  const isInOrder = offsets.length === featureColumns.length && offsets.every((offset, at) => offset === at)
  const arranged = { featureColumns: parts.flatMap((part) => part.featureColumns), picks: { offsets, width } }
  return { table: isInOrder ? table : { ...table, ...arranged }, views: parts }
}

/** Separates the image or audio input from those that take columns. `first` is its position in a sample. */
export function splitOffMedia(
  input: ModelInput,
  inputs: NamedInputs = [],
): { shape: number[]; first: number; others: ModelInput } {
  const { parts = [], integers = [] } = input
  const at = parts.findIndex(({ name }) => inputs.some((each) => each.name === name && !each.columns))
  const shape = parts[at]?.shape
  if (!shape) return { shape: input.shape, first: 0, others: input }
  const first = sumBy(parts.slice(0, at), (part) => product(part.shape))
  const ranges = integers
    .filter((range) => range.first !== first)
    .map((range) => (range.first < first ? range : { ...range, first: range.first - product(shape) }))
  return {
    shape: [1, ...shape],
    first,
    others: { ...input, parts: parts.toSpliced(at, 1), integers: ranges },
  }
}
