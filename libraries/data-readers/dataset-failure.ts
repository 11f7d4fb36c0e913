import { type FailureReason, TrainingFailure } from '#federation/wire/training-failures.ts'
import { suggestNames } from '#util/text/close-matches.ts'
import type { Place } from './table/errors.ts'

/** The data set at `path` cannot be used. Only the reason and the message leave the node. */
export class DatasetFailure extends TrainingFailure {
  readonly path: string
  readonly problem: string
  readonly places: readonly Place[]

  constructor(reason: FailureReason, path: string, problem: string, places: readonly Place[] = []) {
    super(reason, `data set ${path}: ${problem}`)
    this.path = path
    this.problem = problem
    this.places = places
  }
}

export function mismatchError({ path }: { readonly path: string }, problem: string): DatasetFailure {
  return new DatasetFailure('DatasetMismatch', path, problem)
}

/** Returns the first named column that the file lacks. `hint` quotes the file's own names, so it must not leave the node. */
export function findAbsentColumn(error: unknown): { name: string; hint: string } | undefined {
  const { absent } = (error instanceof DatasetFailure ? error.places : []).find((place) => place.absent) ?? {}
  const [name] = absent?.names ?? []
  return absent && name !== undefined ? { name, hint: suggestNames(name, absent.listColumns()) } : undefined
}
