// Some writers omit a row's trailing empty cells, so the row looks truncated. A few such rows are skipped as broken
// lines. A file with many such rows is read again with short rows allowed.
import { getBadRowLimit } from '../../table/problems.ts'

/** Check after this many short rows, to avoid reading the whole file twice. */
const CHECK_INTERVAL = 10_000

/** Asks the caller to read the file again with `allowsShortRows`. */
export class ManyShortRowsError extends Error {
  override readonly name = 'ManyShortRowsError'
}

export class ShortRows {
  readonly areAllowed: boolean
  #count = 0

  constructor(areAllowed: boolean) {
    this.areAllowed = areAllowed
  }

  /** Records a short line that has all required columns. Returns whether to accept the line as a row. */
  accept(rowsRead: number): boolean {
    this.#count += 1
    if (this.#count % CHECK_INTERVAL === 0) this.check(rowsRead)
    return this.areAllowed
  }

  check(rowsRead: number): void {
    if (!this.areAllowed && this.#count > getBadRowLimit(rowsRead + this.#count, rowsRead))
      throw new ManyShortRowsError()
  }

  get notes(): string[] {
    if (!this.areAllowed || this.#count === 0) return []
    return [
      `${this.#count} lines have fewer cells than the header; the missing cells are assumed to be the last ones`,
    ]
  }
}
