// Combines the read errors of all files into one error. Tolerates a few files that have no usable rows.
import { sumSkipped } from '#federation/wire/reports/skipped.ts'

import { andMore } from '#util/text/shorten.ts'
import type { DataFile, DataFiles } from './list-files.ts'
import { getBadRowLimit } from '../table/problems.ts'
import { getPlaces, MismatchError, NoRowsError, UnreadableError } from '../table/errors.ts'

const MAX_SHOWN = 3
const DELETED = 'it was deleted while the data set was being read'

interface Failure {
  readonly title: string
  readonly problem: string
  readonly error: unknown
}

export class FileFailures {
  readonly #describeError: (error: unknown) => string
  readonly #fatal: Failure[] = []
  readonly #empty: { readonly title: string; readonly error: NoRowsError }[] = []
  #isMismatch = false

  constructor(describeError: (error: unknown) => string) {
    this.#describeError = describeError
  }

  get areFatal(): boolean {
    return this.#fatal.length > 0
  }

  add({ title }: DataFile, error: unknown): void {
    const isDeleted = (error as NodeJS.ErrnoException).code === 'ENOENT'
    this.#isMismatch ||= error instanceof MismatchError
    if (error instanceof NoRowsError) this.#empty.push({ title, error })
    else this.#fatal.push({ title, error, problem: isDeleted ? DELETED : this.#describeError(error) })
  }

  /** @param rows number of rows in the readable files */
  check(rows: number, limitsEmpty = true): void {
    const excess =
      limitsEmpty && this.#empty.length > getBadRowLimit(rows + this.#empty.length, rows) ? this.#empty : []
    const all = [
      ...this.#fatal,
      ...excess.map(({ title, error }) => ({ title, error, problem: error.message })),
    ]
    if (all.length === 0) return
    const shown = all.slice(0, MAX_SHOWN)
    const more = all.length > MAX_SHOWN ? [`${all.length - MAX_SHOWN} more files cannot be read`] : []
    throw new (this.#isMismatch ? MismatchError : UnreadableError)(
      [...shown.map(({ title, problem }) => `${title}: ${problem}`), ...more].join('; '),
      shown.flatMap(({ title, error }) =>
        [{}, ...getPlaces(error)].map((place) => ({ ...place, file: title })),
      ),
    )
  }

  addSkippedTo(listed: DataFiles): DataFiles {
    const [first, ...others] = this.#empty
    if (!first) return listed
    const rows = this.#empty.map(({ error }) => error.skipped)
    return {
      ...listed,
      skipped: sumSkipped([listed.skipped, { emptyFile: rows.length }, ...rows]),
      notes: [
        ...listed.notes,
        `${first.title}${andMore(others.length)}: skipped because it ends before its first usable row`,
      ],
    }
  }
}
