// A trainer's local state: one file of any format. It is stored like the built-in engine's vectors, so it advances only
// with an accepted update.
import { type FileHandle, open, rename } from 'node:fs/promises'
import { join } from 'node:path'

import { MAX_BLOB_BYTES } from '#federation/wire/protocol.ts'
import { RunningDigest } from '#util/digest.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { retryOnFullDisk } from '#util/files/reclaim-space.ts'

import type { StateVector } from '../outbox/client-state.ts'
import { describeStateFile } from '../outbox/write-update.ts'
import { InvalidResultError } from './failures.ts'

/** The key in the client state. */
export const TRAINER_STATE = 'trainer'
const CHUNK_BYTES = 1024 * 1024

/** Copies a state into `folder`. The next round's dropPending removes the leftovers of a failure. */
export async function storeState(source: FileHandle, folder: string): Promise<StateVector> {
  const { size } = await source.stat()
  if (size > MAX_BLOB_BYTES)
    throw new InvalidResultError(`outputState is larger than ${MAX_BLOB_BYTES} bytes`)
  const temporary = join(folder, `.${TRAINER_STATE}.writing`)
  const digest = await retryOnFullDisk(async () => {
    await using file = await open(temporary, 'w')
    const copied = await copyFile(source, file, size)
    await file.sync()
    return copied
  })
  const vector = describeStateFile(TRAINER_STATE, digest)
  await rename(temporary, join(folder, vector.file))
  await fsyncPath(folder)
  return vector
}

/** Copies at most `size` bytes, even if the source grows meanwhile. Returns their digest. */
export async function copyFile(source: FileHandle, target: FileHandle, size: number): Promise<string> {
  const digest = new RunningDigest()
  const buffer = new Uint8Array(Math.min(CHUNK_BYTES, size))
  while (digest.size < size) {
    const { bytesRead } = await source.read(
      buffer,
      0,
      Math.min(buffer.length, size - digest.size),
      digest.size,
    )
    if (bytesRead === 0) break
    digest.push(buffer.subarray(0, bytesRead))
    await target.writeFile(buffer.subarray(0, bytesRead))
  }
  return digest.value()
}
