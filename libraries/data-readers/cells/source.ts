// A file or directory that a user has named on this machine.
import { getErrorMessage } from '#util/errors.ts'

export interface Source {
  readonly path: string
  readonly isDirectory: boolean
}

/** A reader's errors do not name the file. */
export async function withPath<Result>(path: string, work: Promise<Result>): Promise<Result> {
  return await work.catch((error: unknown) => {
    throw new Error(`${path}: ${getErrorMessage(error)}`, { cause: error })
  })
}
