// Writes a campaign folder completely or not at all. It never replaces a file.
import {
  constants,
  copyFileSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'

/** A file of the folder, or a symbolic or hard link to the user's data. `path` is relative to the folder. */
export type Entry = { readonly path: string } & (
  | { readonly content: string | Uint8Array; readonly isSecret?: boolean }
  | { readonly target: string }
  | { readonly original: string }
)

export function checkEmpty(folder: string): void {
  if (existsSync(folder) && !(statSync(folder).isDirectory() && readdirSync(folder).length === 0))
    throw new Error(`${folder} exists and is not an empty directory; name another folder`)
}

/** Removes what it has written if writing or `verify` fails. */
export async function writeFolder<Result>(
  folder: string,
  entries: Iterable<Entry>,
  verify: () => Result | Promise<Result>,
): Promise<Result> {
  checkEmpty(folder)
  const created: (string | undefined)[] = []
  try {
    for (const entry of entries) {
      const path = join(folder, entry.path)
      created.push(mkdirSync(dirname(path), { recursive: true }))
      if ('target' in entry) symlinkSync(entry.target, path)
      else if ('original' in entry) linkOrCopy(entry.original, path)
      else writeFileSync(path, entry.content, { flag: 'wx', ...(entry.isSecret && { mode: 0o600 }) })
      created.push(path)
    }
    return await verify()
  } catch (error) {
    for (const path of created) if (path !== undefined) rmSync(path, { recursive: true, force: true })
    throw error
  }
}

/** Nodes follow no symbolic link out of their directory, and a hard link cannot leave its file system. */
function linkOrCopy(original: string, path: string): void {
  try {
    linkSync(realpathSync(original), path)
  } catch {
    copyFileSync(original, path, constants.COPYFILE_EXCL)
  }
}
