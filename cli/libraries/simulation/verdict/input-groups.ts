// Finds the values of a sample that come from each column of a table. Pure.
import type { DataDescription, DescribedColumn } from '#training/data/data-description.ts'
import { listInputs, mergeInputs } from '#training/data/inputs.ts'
import { getColumnIndex, listWindowValues } from '#training/data/windows.ts'
import { elementCount, type TrainingManifest } from '#training/manifest.ts'

export interface InputGroup {
  readonly name: string
  /** Positions in a sample: all steps of a window, all values of an array, and their mask. */
  readonly places: readonly number[]
}

/** @param sizes the number of values of each column, as found in the data; absent if none is an array */
export function listInputGroups(
  description: DataDescription | undefined,
  { input }: Pick<TrainingManifest, 'input'>,
  sizes: readonly number[] = [],
): InputGroup[] {
  const entries = listInputs(description)
  const { columns = [], window = description?.window } = mergeInputs(entries)
  const expand = ({ name }: DescribedColumn): string[] => {
    const owner = columns.find(({ padding }) => padding?.mask === name)?.name ?? name
    return new Array<string>(sizes[columns.findIndex((each) => each.name === name)] ?? 1).fill(owner)
  }
  const ordered = input.parts?.map(({ name }) => entries.find((entry) => entry.name === name)) ?? entries
  const named = ordered.flatMap((entry) =>
    listWindowValues(entry?.columns?.flatMap(expand) ?? [], entry?.window ?? { rows: 1, order: 'RowsFirst' }),
  )
  const length = elementCount(input.shape.slice(1))
  // A file's header is never quoted, because it may be a row of data.
  const getName = (place: number): string =>
    (named.length === length ? named[place]?.column : undefined) ??
    `input ${getColumnIndex(place, length / (window?.rows ?? 1), window) + 1}`
  const places = Array.from({ length }, (_, place) => place)
  return [...Map.groupBy(places, getName)].map(([name, own]) => ({ name, places: own }))
}
