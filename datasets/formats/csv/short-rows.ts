// Some writers omit a row's trailing empty cells. Such a row looks truncated, possibly in the middle of a number. A few
// are therefore skipped as broken lines; a file with many is read again with short rows allowed.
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

  /** Counts a short line that has all required columns, and returns whether to accept it as a row. */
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
    if (!this.areAllowed) return []
    return [
      `${this.#count} lines have fewer cells than the header; the missing cells are assumed to be the last ones`,
    ]
  }
}
