// Shared by the --out options.
import { access, constants } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { InvalidFolderError } from '#local/folder/errors.ts'

/** Rejects if nothing could be saved in `out`, so that no training is lost. Does not create the directory. */
export async function validateOutDir(out: string): Promise<void> {
  let code = await findProblem(out)
  for (let dir = resolve(out); code === 'ENOENT'; dir = dirname(dir)) code = await findProblem(dirname(dir))
  if (code === 'ENOTDIR') throw new InvalidFolderError([`--out ${out}: not a directory; choose another path`])
  if (code === 'EACCES' || code === 'EROFS')
    throw new Error(`--out ${out}: not writable; choose another path`)
}

const findProblem = (dir: string): Promise<string | undefined> =>
  access(`${dir}/.`, constants.W_OK).then(
    () => undefined,
    (error: unknown) => (error as NodeJS.ErrnoException).code,
  )

export const toJson = (value: object = {}): string => `${JSON.stringify(value, undefined, 2)}\n`
