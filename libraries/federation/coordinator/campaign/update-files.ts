// Layout of update files in a round's directory: one directory per sender, one file per digest.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { listDirectory } from '#util/files/records.ts'
import type { SpareFiles } from '../store/spare-files.ts'

/** Path of an update that was trained from the round in `roundDirectory`. */
export function uploadPath(roundDirectory: string, participant: string, digest: string): string {
  return updateFilePath(uploadDirectory(roundDirectory, participant), digest)
}

export function updateFilePath(directory: string, digest: string): string {
  return join(directory, `${digest.slice('sha256:'.length)}.update`)
}

/** Discards the accepted update's file, if any, and deletes all other update files. */
export async function dropUpdateFiles(
  directory: string,
  digest: string | undefined,
  spares: SpareFiles,
): Promise<void> {
  // Delete unaccepted files instead of recycling them, because a request may still be writing to such a file.
  await dropUnaccepted(directory, digest)
  if (digest !== undefined) await spares.discard(updateFilePath(directory, digest))
}

/** Deletes all update files except the one with this digest. */
export async function dropUnaccepted(directory: string, digest: string | undefined): Promise<void> {
  for (const path of listUnaccepted(directory, await listDirectory(directory), digest))
    await rm(path, { force: true })
}

/** Lists all update files except the one with this digest. */
export function listUnaccepted(
  directory: string,
  names: readonly string[],
  digest: string | undefined,
): string[] {
  const accepted = digest && updateFilePath(directory, digest)
  const updates = names.filter((name) => name.endsWith('.update')).map((name) => join(directory, name))
  return updates.filter((path) => path !== accepted)
}

export function uploadDirectory(roundDirectory: string, participant: string): string {
  return join(roundDirectory, 'updates', participant)
}
