// Stands in for another Linux distribution: a PATH with only those programs that all of them offer, so no apt or dpkg.
import { existsSync } from 'node:fs'
import { mkdir, symlink } from 'node:fs/promises'
import path from 'node:path'

const PROGRAMS = 'node npm git make cc as ld bash sh env awk dirname chmod ps tar gzip'.split(' ')

/** Links the programs, and those of `optional` that `searchPath` has, into `dir`. */
export async function makePortablePath(
  dir: string,
  searchPath: string,
  optional: readonly string[] = [],
): Promise<string> {
  await mkdir(dir)
  for (const name of [...PROGRAMS, ...optional]) {
    const found = searchPath
      .split(':')
      .map((each) => path.join(each, name))
      .find((file) => existsSync(file))
    if (found !== undefined) await symlink(found, path.join(dir, name))
  }
  return dir
}
