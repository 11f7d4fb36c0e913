// Brings an offer's files into the download directory, from which the installer takes them.
import { mkdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'

import { DigestMismatchError, FileTooLargeError } from '#federation/storage/http/download.ts'
import {
  type BlobReference,
  DownloadError,
  blobFile,
  fileSize,
  isBlobComplete,
} from '#federation/wire/blob-files.ts'
import { digestHex } from '#util/digest.ts'
import { isDiskFull } from '#util/files/disk-errors.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { listDirectory, writeFileDurably } from '#util/files/records.ts'
import { readVolumeUsage } from '#util/files/volume-usage.ts'

import type { Offer } from './source.ts'

/** Stays free for the small records, without which not even a rollback could be stored. */
const RESERVED_BYTES = 1024 * 1024

/** Resolves once the file is verified and on disk. */
export async function download(
  folder: string,
  { offer, blob }: { offer: Offer; blob: BlobReference },
  signal: AbortSignal,
): Promise<void> {
  const path = blobFile(folder, blob)
  await mkdir(folder, { recursive: true })
  if (blob.digest === offer.manifest.digest) await writeFileDurably(path, await offer.readManifest(signal))
  else if (blob.digest === offer.model.digest) await saveModel(folder, offer, signal)
  else {
    const digests = `the manifest names the model ${blob.digest}, but the pointer names ${offer.model.digest}`
    throw new DownloadError('ManifestMismatch', digests)
  }
  if (await isBlobComplete(path, blob)) {
    await fsyncPath(path)
    return
  }
  await rm(path, { force: true })
  const expected = `expected ${blob.size} bytes with the signed digest ${blob.digest}`
  throw new DownloadError('DigestMismatch', `the source's file is incomplete or altered: ${expected}`)
}

/** Deletes all complete and partial downloads except those of `kept`. */
export async function pruneDownloads(folder: string, kept: readonly BlobReference[]): Promise<void> {
  const prefixes = kept.map(({ digest }) => digestHex(digest))
  for (const name of await listDirectory(folder)) {
    if (!prefixes.some((prefix) => name.startsWith(prefix)))
      await rm(join(folder, name), { recursive: true, force: true })
  }
}

export async function assertFreeSpace(folder: string, bytes: number): Promise<void> {
  const { sizeBytes, freeBytes: free } = await readVolumeUsage(folder)
  const needed = bytes + RESERVED_BYTES
  if (sizeBytes === 0 || free >= needed) return
  const message = `${folder} has ${free} bytes free, but the new version needs ${needed}; free some space`
  throw new DownloadError('DiskUnusable', message)
}

async function saveModel(folder: string, offer: Offer, signal: AbortSignal): Promise<void> {
  const path = blobFile(folder, offer.model)
  let saved = 0
  for (const name of await listDirectory(folder))
    if (name.startsWith(basename(path))) saved += await fileSize(join(folder, name))
  await assertFreeSpace(folder, offer.model.size - saved)
  try {
    await offer.saveModel(path, signal)
  } catch (error) {
    // Unlike a failed transfer, this is retried rarely: every attempt downloads the whole file.
    if (error instanceof DigestMismatchError || error instanceof FileTooLargeError)
      throw new DownloadError('DigestMismatch', `the source's file is altered: ${error.message}`)
    // Something else filled the disk meanwhile. The rest of the device needs the space more.
    if (isDiskFull(error)) await pruneDownloads(folder, [offer.manifest])
    throw error
  }
}
