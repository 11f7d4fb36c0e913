import { lstat, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { ignoreMissing } from './disk-errors.ts'

/**
 * Like `rm -rf`, and follows no link. Node.js's recursive `rm` starts all deletions at once, which takes memory for
 * every file of the tree, so it is given only one directory at a time.
 */
export async function removeLargeTree(path: string): Promise<void> {
  const stats = await lstat(path).catch(ignoreMissing)
  const entries = stats?.isDirectory()
    ? await readdir(path, { withFileTypes: true }).catch(ignoreMissing)
    : []
  for (const entry of entries ?? []) if (entry.isDirectory()) await removeLargeTree(join(path, entry.name))
  await rm(path, { recursive: true, force: true })
}
