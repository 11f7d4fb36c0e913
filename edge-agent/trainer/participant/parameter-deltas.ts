// Avoids a full download: applies the hub's deltas to older parameters on disk, and verifies the result.
import { readFile } from 'node:fs/promises'

import { applyDelta } from '#federation/codecs/deltas/apply-delta.ts'
import { EncodingError } from '#federation/codecs/errors.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { bytesSource } from '#federation/codecs/source.ts'
import { readParameterLayout } from '#federation/parameter-layout.ts'
import { computeDigest } from '#util/digest.ts'
import { writeDurably } from '#util/files/durable.ts'
import type { Blob, ParameterDelta } from '#federation/wire/generated/tributary.ts'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { VerifiedFiles } from '#federation/wire/verified-files.ts'
import { blobFile, isBlobComplete } from '#federation/wire/blob-files.ts'

export interface DeltaContext {
  readonly blobFolder: string
  readonly verified: VerifiedFiles
  /** Path of the graph descriptor or tensor descriptor. */
  readonly manifest: string
  readonly fetch: (blob: Blob) => Promise<string>
}

/** Returns the file's path, or undefined if a full download is needed. `deltas` is a chain, newest first. */
export async function reconstructParameters(
  parameters: Blob,
  deltas: readonly ParameterDelta[],
  context: DeltaContext,
): Promise<string | undefined> {
  const { blobFolder, manifest, fetch, verified } = context
  if (deltas.length === 0) return undefined
  const path = blobFile(blobFolder, parameters)
  if (await isBlobComplete(path, parameters, verified)) return path
  const chain = await findDeltaChain(parameters, deltas, context)
  if (!chain) return undefined
  try {
    const { parameters: tensors } = readParameterLayout(await readFile(manifest, 'utf8'))
    const layout = updateLayout(tensors)
    let values = toFloat32(chain.base)
    for (const blob of chain.blobs) {
      values = await applyDelta(values, bytesSource(await readFile(await fetch(blob))), layout)
    }
    const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength)
    if (computeDigest(bytes) !== parameters.digest) return undefined
    await writeDurably(path, bytes)
    await verified.add(path)
    return path
  } catch (error) {
    if (isUnusableDelta(error)) return undefined
    throw error
  }
}

/** Deltas are optional. A corrupt or unavailable delta only causes a full download. */
function isUnusableDelta(error: unknown): boolean {
  if (error instanceof TrainingFailure) return error.reason === 'BlobRefused'
  return error instanceof EncodingError || error instanceof RangeError
}

interface DeltaChain {
  readonly base: Buffer
  /** The deltas, in the order in which they are applied. */
  readonly blobs: readonly Blob[]
}

/** Finds the shortest delta chain that starts from parameters on disk. */
async function findDeltaChain(
  { size }: Blob,
  deltas: readonly ParameterDelta[],
  { blobFolder, verified }: DeltaContext,
): Promise<DeltaChain | undefined> {
  const blobs: Blob[] = []
  for (const { baseDigest, blob } of deltas) {
    if (!blob) return undefined
    blobs.unshift(blob)
    const known = { digest: baseDigest, size }
    const path = blobFile(blobFolder, known)
    if (await isBlobComplete(path, known, verified)) return { base: await readFile(path), blobs }
  }
  return undefined
}

function toFloat32({ buffer, byteOffset, byteLength }: Buffer): Float32Array {
  return new Float32Array(buffer.slice(byteOffset, byteOffset + byteLength))
}
