// Names and verifies downloaded blobs. This module imports no HTTP code, so it works without a hub token.
import { stat } from 'node:fs/promises'
import { join } from 'node:path'

import { computeFileDigest, digestHex } from '#util/digest.ts'
import { ReasonedError } from '#util/errors.ts'
import { MAX_BLOB_BYTES } from './protocol.ts'
import type { VerifiedFiles } from './verified-files.ts'

export interface BlobReference {
  readonly digest: string
  readonly size: number
}

/** A non-retryable download failure. `reason` is a CamelCase code. */
export class DownloadError extends ReasonedError {
  override readonly name = 'DownloadError'
}

/** Returns a blob's local path. Throws if its declared size is out of range. */
export function blobFile(dir: string, blob: BlobReference): string {
  if (!Number.isSafeInteger(blob.size) || blob.size < 0 || blob.size > MAX_BLOB_BYTES) {
    throw new DownloadError(
      'BlobTooLarge',
      `blob ${blob.digest} declares ${blob.size} bytes; expected 0 to ${MAX_BLOB_BYTES}`,
    )
  }
  return join(dir, digestHex(blob.digest))
}

export function partialFile(path: string): string {
  return `${path}.partial`
}

/** Whether the file matches the blob's size and digest. A file in the verified cache is not hashed again. */
export async function isBlobComplete(
  path: string,
  blob: BlobReference,
  verified?: VerifiedFiles,
): Promise<boolean> {
  if (await verified?.has(path)) return true
  if ((await fileSize(path)) !== blob.size) return false
  if ((await computeFileDigest(path).catch(() => '')) !== blob.digest) return false
  await verified?.add(path)
  return true
}

export async function fileSize(path: string): Promise<number> {
  try {
    return (await stat(path)).size
  } catch {
    return 0
  }
}
