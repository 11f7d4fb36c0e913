// Finds the values of each named input within a table's row.
import type { WindowShape } from '#training/data/windows.ts'

import type { DatasetConfiguration } from './configuration.ts'

export type NamedInputs = NonNullable<DatasetConfiguration['inputs']>

export interface LocatedInput {
  readonly name: string
  /** The positions of its values within a row of the table. Empty for an image or audio. */
  readonly places: readonly number[]
  readonly window?: WindowShape | undefined
}

/** @param columns the columns of a row, in order */
export function locateInputs(
  inputs: NamedInputs,
  columns: readonly string[],
  getSize: (column: string) => number,
): LocatedInput[] {
  let next = 0
  const places = new Map(columns.map((name) => [name, Array.from({ length: getSize(name) }, () => next++)]))
  return inputs.map(({ columns: own = [], ...input }) => ({
    ...input,
    places: own.flatMap((name) => places.get(name) ?? []),
  }))
}
