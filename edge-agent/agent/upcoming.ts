// What stays in the download folder once all is installed: the blobs of versions whose turn has not come. Nothing of them is read or
// loaded before that, so a bad version does no harm here.
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { digestHex } from '#federation/wire/digest.ts'

import { type InstallerContext, NotFetched, type WantedModel } from './installation.ts'

/** Fetches those blobs and removes all others. Resolves with whether all are there. */
export async function keepUpcoming(
  { download, downloadFolder, log }: Pick<InstallerContext, 'download' | 'downloadFolder' | 'log'>,
  wanted: readonly WantedModel[],
  signal: AbortSignal,
): Promise<boolean> {
  const blobs = wanted.flatMap(
    ({ upcoming, mirror }) => upcoming?.blobs.map((blob) => ({ blob, mirror })) ?? [],
  )
  const present = await readdir(downloadFolder)
  // A part of a blob begins with its name.
  const isKept = (name: string): boolean => blobs.some(({ blob }) => name.startsWith(digestHex(blob.digest)))
  for (const name of present) if (!isKept(name)) await rm(join(downloadFolder, name), { force: true })
  let complete = true
  for (const { blob, mirror } of blobs) {
    if (present.includes(digestHex(blob.digest))) continue
    await download(blob, mirror, signal).catch((error: unknown) => {
      signal.throwIfAborted()
      complete = false
      if (!(error instanceof NotFetched))
        log.warn({ error: String(error) }, 'fetching the next version early')
    })
  }
  return complete
}
