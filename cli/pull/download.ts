// Downloads a version's file into a partial file, which a later run continues, and checks its digest.
import { appendFile, rm } from 'node:fs/promises'
import { computeFileDigest } from '#util/digest.ts'
import { withFileErrors } from '#util/files/bounded.ts'
import { getFileSize } from '#util/files/records.ts'
import { formatMiB } from '#util/text/bytes.ts'
import { ChunkSize } from '../cluster/chunk-size.ts'
import type { ModelApi } from '../cluster/model-api.ts'
import type { ProgressBar } from '../cluster/progress-bar.ts'
import type { Download } from './verify.ts'

export async function download(
  { api, bar }: { api: Pick<ModelApi, 'bytes'>; bar: ProgressBar },
  { uid, version, file, digest, size }: Download & { uid: string; version: number },
  partial: string,
): Promise<void> {
  const chunks = new ChunkSize()
  let offset = (await getFileSize(partial)) ?? 0
  if (offset > 0) bar.note(`resuming at ${formatMiB(offset)} of ${formatMiB(size)}`)
  while (offset < size) {
    bar.update('downloading', offset, size)
    const query = { uid, version, file, offset }
    const bytes = await api.bytes('pull', (hasFailed) => ({
      query: { ...query, length: chunks.next(hasFailed) },
    }))
    if (bytes.length === 0) break
    await withFileErrors(partial, 'write', () => appendFile(partial, bytes))
    offset += bytes.length
  }
  const found = await computeFileDigest(partial)
  if (found === digest) return
  await rm(partial)
  throw new Error(
    `the download has digest ${found}, but the signed manifest names ${digest}; it was discarded`,
  )
}
