// Prefetches upcoming versions. They are not parsed or loaded, so a bad version does no harm.
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { digestHex } from '#util/digest.ts'

import { type InstallerContext, BlobPendingError, type InstallTarget } from './install-version.ts'

/** Downloads the upcoming blobs and deletes other downloads. Returns whether every upcoming blob is present. */
export async function prefetchUpcoming(
  { download, downloadFolder, log }: Pick<InstallerContext, 'download' | 'downloadFolder' | 'log'>,
  desired: readonly InstallTarget[],
  signal: AbortSignal,
): Promise<boolean> {
  const blobs = desired.flatMap(
    ({ upcoming, mirror }) => upcoming?.blobs.map((blob) => ({ blob, mirror })) ?? [],
  )
  const present = await readdir(downloadFolder)
  // A partial download's file name starts with the blob's digest.
  const isKept = (name: string): boolean => blobs.some(({ blob }) => name.startsWith(digestHex(blob.digest)))
  for (const name of present) if (!isKept(name)) await rm(join(downloadFolder, name), { force: true })
  let complete = true
  for (const { blob, mirror } of blobs) {
    if (present.includes(digestHex(blob.digest))) continue
    await download(blob, mirror, signal).catch((error: unknown) => {
      signal.throwIfAborted()
      complete = false
      if (!(error instanceof BlobPendingError))
        log.warn({ error: String(error) }, 'failed to prefetch the next version')
    })
  }
  return complete
}
