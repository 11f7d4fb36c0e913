import type { Skipped } from '#federation/wire/reports/skipped.ts'

/** The file is invalid. The message explains why and never quotes file contents. */
export class UnreadableError extends Error {
  override readonly name: string = 'Unreadable'
}

/** The file ends before its first usable row. Such a file is skipped if other files have rows. */
export class NoRowsError extends UnreadableError {
  /** The skip count by reason. The file has at most one skipped row. */
  readonly skipped: Skipped

  constructor(message: string, skipped: Skipped = {}) {
    super(message)
    this.skipped = skipped
  }
}

/** The data's columns or labels do not match the manifests. */
export class MismatchError extends Error {
  override readonly name = 'MismatchError'
}
