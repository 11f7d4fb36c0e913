// Reads a model file that someone else may replace or remove at any time.
import { createReadStream, createWriteStream } from 'node:fs'
import { open, stat } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'

import { MAX_BLOB_BYTES } from '#federation/wire/protocol.ts'
import { withFileErrors } from '#util/files/bounded.ts'

import { OfferRejectedError } from './source.ts'

export interface FileState {
  readonly size: number
  /** Changes when the file is written or replaced. */
  readonly stamp: string
}

export async function readFileState(path: string): Promise<FileState> {
  const found = await withFileErrors(path, 'read', async () => await stat(path, { bigint: true }))
  const size = Number(found.size)
  if (!found.isFile() || size === 0 || size > MAX_BLOB_BYTES)
    throw new OfferRejectedError(
      'FileRejected',
      `${path}: expected a regular file of 1 to ${MAX_BLOB_BYTES} bytes`,
    )
  return { size, stamp: [found.dev, found.ino, size, found.mtimeNs, found.ctimeNs].join(' ') }
}

/** Copies at most `size` bytes. Only a copy is verified and loaded, because the original may change in between. */
export async function copyStart(
  { file, size }: { file: string; size: number },
  to: string,
  signal: AbortSignal,
): Promise<void> {
  await pipeline(createReadStream(file, { end: size - 1 }), createWriteStream(to), { signal })
}

export async function isTfliteFile(path: string): Promise<boolean> {
  await using file = await open(path)
  const { buffer } = await file.read(Buffer.alloc(4), { position: 4 })
  return buffer.toString('latin1') === 'TFL3'
}
