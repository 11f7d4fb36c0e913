// Crash-safe file writes: a file is either complete or absent. Scratch directories get no fsync (scratch.ts).
import { writeFileSync } from 'node:fs'
import { open, type FileHandle } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'

import { rename, rm } from './calls.ts'
import { isScratch } from './scratch.ts'

/** Fsyncs a file, or a directory after a rename or unlink. */
export async function fsyncPath(path: string): Promise<void> {
  if (isScratch(path)) return
  await using handle = await open(path, 'r')
  await handle.sync()
}

/**
 * Fsyncs a resumable file. Truncates the file if the fsync fails: the kernel reports a write error only once, so a
 * later fsync would succeed although the bytes exist only in the page cache.
 */
export async function syncOrTruncate(file: FileHandle): Promise<void> {
  try {
    await file.datasync()
  } catch (error) {
    await file.truncate(0)
    throw error
  }
}

/**
 * Replaces a file atomically: readers see either the old or the new content, even after a crash.
 * @param temporary a path in the same directory, unique per concurrent writer. A crash may leave it behind.
 */
export async function writeDurably(
  path: string,
  bytes: string | Uint8Array,
  temporary = join(dirname(path), `.${basename(path)}.writing`),
): Promise<void> {
  try {
    if (isScratch(path)) writeFileSync(temporary, bytes)
    else await writeAndSync(temporary, bytes)
    await rename(temporary, path)
  } catch (error) {
    await rm(temporary, { force: true })
    throw error
  }
  await fsyncPath(dirname(path))
}

async function writeAndSync(path: string, bytes: string | Uint8Array): Promise<void> {
  await using file = await open(path, 'w')
  await file.writeFile(bytes)
  await file.sync()
}
