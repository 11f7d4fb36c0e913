/* Reads the entries of spec.inputs from a plan, checks them against the model, and lists the values of each. */
import { sumBy } from '#util/sum.ts'
import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { elementCount } from '../manifest.ts'
import { readModel } from '../onnx/read.ts'
import type { DescribedColumn, DescribedInput } from './data-description.ts'
import { assertSameInputs, formatEntry, type InputTarget, selectSampleInputs } from './input-target.ts'
import { listInputs } from './inputs.ts'
import type { MediaSettings } from './media.ts'
import type { Scale } from './scaled-input.ts'
import { listWindowValues } from './windows.ts'

/** Marks which of a column's settings are placeholders until the survey completes. */
export interface LearnedFields {
  /** Set center and width to the mean and standard deviation. */
  readonly scale?: boolean
  /** Impute missing values with the mean. */
  readonly substitute?: boolean
}

export type PlannedColumn = DescribedColumn & Partial<Scale> & { readonly learnt?: LearnedFields }

export interface PlannedInput extends Pick<DescribedInput, 'window'>, MediaSettings {
  readonly columns?: PlannedColumn[] | undefined
}

/** An entry without a name is at the top level, as in all releases. */
export interface PlannedInputs extends PlannedInput {
  readonly inputs?: readonly (PlannedInput & { readonly name: string })[]
}

export type InputEntry = PlannedInput & InputTarget
export type ValueScale = PlannedColumn & Scale

/** Limits the constants that one scale per input value adds to the file. */
const MAX_SAMPLE_VALUES = 2 ** 22

export function readEntries(model: Uint8Array, planned: PlannedInputs): InputEntry[] {
  const listed = listInputs(planned).map((entry, index) => ({ ...entry, index }))
  if (planned.inputs) assertSameInputs(readModel(model).inputs, listed)
  const entries = listed.map((entry) => withArraySize(model, entry, listed.length > 1))
  assertSameReading(entries)
  return entries
}

export function hasScale({ width, substitute, learnt }: PlannedColumn): boolean {
  return (width ?? substitute ?? learnt) !== undefined
}

/**
 * A single column without a size is an array if the model takes more than one value per row. For a single entry without
 * a scale, the agent infers the size, and the file keeps the digest that earlier releases gave it.
 */
function withArraySize(model: Uint8Array, entry: InputEntry, hasOthers: boolean): InputEntry {
  const { columns: [only, ...others] = [], window = { rows: 1 } } = entry
  if (!only || others.length > 0 || only.size !== undefined || only.categories) return entry
  if (!hasOthers && !hasScale(only)) return entry
  const size = countSampleValues(model, entry) / window.rows
  return Number.isInteger(size) && size > 1 ? { ...entry, columns: [{ ...only, size }] } : entry
}

/**
 * Returns NaN if the size varies, or if only a runtime can read the model. So it does for several inputs, because one of
 * them may be the label of the model's own loss.
 */
function countSampleValues(model: Uint8Array, target: InputTarget): number {
  try {
    const [input, other] = selectSampleInputs(readModel(model).inputs, target)
    return input && !other ? elementCount(input.shape) : NaN
  } catch (error) {
    if (error instanceof ModelError) return NaN
    throw error
  }
}

/** Nodes and agents read a column once, however many inputs take it. */
function assertSameReading(entries: readonly InputEntry[]): void {
  const seen = new Map<string, { entry: InputEntry; reading: string }>()
  for (const entry of entries) {
    for (const { name, size = 1, categories, padding } of entry.columns ?? []) {
      const reading = JSON.stringify([size, categories, padding])
      const first = seen.getOrInsertComputed(name, () => ({ entry, reading }))
      if (first.reading === reading) continue
      throw new ModelError(
        `${formatEntry(entry)}: column ${quote(name)} has other categories, padding or size than in ${formatEntry(first.entry)}; ` +
          'declare the same in both, or store the column twice',
      )
    }
  }
}

export function expandArrays<Column extends PlannedColumn>(columns: readonly Column[]): Column[] {
  assertWithinLimit(sumBy(columns, ({ size = 1 }) => size))
  return columns.flatMap((column) => Array<Column>(column.size ?? 1).fill(column))
}

/** Returns one scale per value that the entry gives a sample. */
export function expandScales({ columns = [], window }: PlannedInput): ValueScale[] {
  const scales = expandArrays(columns.map((column) => ({ center: 0, width: 1, ...column })))
  if (!window) return scales
  assertWithinLimit(scales.length * window.rows)
  return listWindowValues(scales, window).map(({ column }) => column)
}

function assertWithinLimit(values: number): void {
  if (values > MAX_SAMPLE_VALUES)
    throw new ModelError(
      `spec.inputs describes ${values} values per sample; the limit is ${MAX_SAMPLE_VALUES}`,
    )
}
