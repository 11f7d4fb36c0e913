import type { Skipped } from '#federation/wire/reports/skipped.ts'
import { redactError } from '#util/redact-errors.ts'

/** A place that a message cites by number. Lines and columns count from 1. */
export interface Place {
  /** The file's title, if the data set has several files. */
  readonly file?: string
  readonly line?: number | undefined
  readonly column?: number | undefined
  /** Named columns that the file lacks. Its own names are data, so they are behind a function, which no log can copy. */
  readonly absent?: { readonly names: readonly string[]; readonly listColumns: () => readonly string[] }
}

abstract class ReadError extends Error {
  readonly places: readonly Place[]

  constructor(message: string, places: readonly Place[] = []) {
    super(message)
    this.places = places
  }
}

export const getPlaces = (error: unknown): readonly Place[] =>
  error instanceof ReadError ? error.places : []

/** The file is invalid. The message explains why and never quotes file contents. */
export class UnreadableError extends ReadError {
  override readonly name: string = 'Unreadable'
}

/** The file ends before its first usable row. Such a file is skipped if other files have rows. */
export class NoRowsError extends UnreadableError {
  /** The skip count by reason. The file has at most one skipped row. */
  readonly skipped: Skipped

  constructor(message: string, skipped: Skipped = {}, places?: readonly Place[]) {
    super(message, places)
    this.skipped = skipped
  }
}

/** The data's columns or labels do not match the manifests. */
export class MismatchError extends ReadError {
  override readonly name = 'MismatchError'
}

/** Other errors are redacted, because their messages may quote the file. */
export const describeError = (error: unknown): string =>
  error instanceof ReadError ? error.message : redactError(error)
