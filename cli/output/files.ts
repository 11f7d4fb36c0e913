// Shared by the --out options.
import { access } from 'node:fs/promises'
import { InvalidFolderError } from '#local/folder/errors.ts'

/** Rejects if `out` or one of its parent paths is a file. Does not create the directory. */
export async function validateOutDir(out: string): Promise<void> {
  const code = await access(`${out}/.`).catch((error: unknown) => (error as NodeJS.ErrnoException).code)
  if (code === 'ENOTDIR') throw new InvalidFolderError([`--out ${out}: not a directory; choose another path`])
}

export const toJson = (value: object = {}): string => `${JSON.stringify(value, undefined, 2)}\n`
