// Collects per-file read errors into one data set error. A few files without any usable row are skipped instead.
import { sumSkipped } from '#federation/wire/skipped.ts'

import type { DataFile, DataFiles } from './files.ts'
import { toleratedOf } from './problems.ts'
import { Mismatch, NoRows, Unreadable } from './unreadable.ts'

const MAX_SHOWN = 3
const DELETED = 'it was deleted while the data set was being read'

export class FileFailures {
  readonly #reasonOf: (error: unknown) => string
  readonly #fatal: string[] = []
  readonly #empty: { readonly title: string; readonly error: NoRows }[] = []
  #isMismatch = false

  constructor(reasonOf: (error: unknown) => string) {
    this.#reasonOf = reasonOf
  }

  get areFatal(): boolean {
    return this.#fatal.length > 0
  }

  add({ title }: DataFile, error: unknown): void {
    const isDeleted = (error as NodeJS.ErrnoException).code === 'ENOENT'
    this.#isMismatch ||= error instanceof Mismatch
    if (error instanceof NoRows) this.#empty.push({ title, error })
    else this.#fatal.push(`${title}: ${isDeleted ? DELETED : this.#reasonOf(error)}`)
  }

  /** @param rows number of rows in the readable files */
  check(rows: number): void {
    const excess = this.#empty.length > toleratedOf(rows + this.#empty.length, rows) ? this.#empty : []
    const all = [...this.#fatal, ...excess.map(({ title, error }) => `${title}: ${error.message}`)]
    if (all.length === 0) return
    const more = all.length > MAX_SHOWN ? [`${all.length - MAX_SHOWN} more files cannot be read`] : []
    throw new (this.#isMismatch ? Mismatch : Unreadable)([...all.slice(0, MAX_SHOWN), ...more].join('; '))
  }

  addSkippedTo(listed: DataFiles): DataFiles {
    const [first, ...others] = this.#empty
    if (!first) return listed
    const more = others.length > 0 ? ` and ${others.length} more` : ''
    const rows = this.#empty.map(({ error }) => error.skipped)
    return {
      ...listed,
      skipped: sumSkipped([listed.skipped, { emptyFile: rows.length }, ...rows]),
      notes: [...listed.notes, `${first.title}${more}: skipped because it ends before its first usable row`],
    }
  }
}
