// Finds a published version in the hub's directory.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { VersionRecord } from '#federation/coordinator/store/records.ts'

export interface PublishedFiles {
  readonly model: string
  readonly format: string
  readonly manifest: string
}

/** `uid` is that of the EdgeModel. */
export async function findPublishedFiles(
  hubDir: string,
  uid: string,
  version: number,
): Promise<PublishedFiles> {
  const text = await readFile(join(hubDir, 'models', uid, 'versions', `${version}.json`), 'utf8')
  const { digest, manifest, format = 'onnx' } = VersionRecord.parse(JSON.parse(text))
  const blobs = new BlobStore(hubDir)
  return { model: blobs.path(digest), format, manifest: blobs.path(manifest.digest) }
}
