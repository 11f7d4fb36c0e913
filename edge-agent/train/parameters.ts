// Reconstructs the global parameters from older ones on disk and the hub's deltas, to avoid a full download. The result
// is verified against the digest that the hub announced.
import { readFile } from 'node:fs/promises'

import { applyDelta } from '#federation/tensors/apply-delta.ts'
import { EncodingError } from '#federation/tensors/errors.ts'
import { updateLayout } from '#federation/tensors/layout.ts'
import { bytesSource } from '#federation/tensors/source.ts'
import { readManifest } from '#training/manifest.ts'
import { digestOf } from '#federation/wire/digest.ts'
import { blobFile, isWhole } from '#federation/wire/download.ts'
import { writeDurably } from '#federation/durable.ts'
import type { Blob, ParameterDelta } from '#federation/wire/generated/tributary.ts'
import type { VerifiedFiles } from '#federation/wire/verified-files.ts'

import { TrainingFailure } from './failures.ts'

export interface DeltaPlace {
  readonly blobFolder: string
  readonly verified: VerifiedFiles
  /** Path of the graph descriptor. */
  readonly manifest: string
  readonly fetch: (blob: Blob) => Promise<string>
}

/**
 * Returns the parameter file's path, or undefined if the parameters must be downloaded in full.
 * @param deltas newest first: the first produces `parameters`, and each later one the base of the previous
 */
export async function parametersFromDeltas(
  parameters: Blob,
  deltas: readonly ParameterDelta[],
  place: DeltaPlace,
): Promise<string | undefined> {
  const { blobFolder, manifest, fetch, verified } = place
  if (deltas.length === 0) return undefined
  const path = blobFile(blobFolder, parameters)
  if (await isWhole(path, parameters, verified)) return path
  const way = await wayFrom(parameters, deltas, place)
  if (!way) return undefined
  try {
    const { parameters: tensors } = readManifest(JSON.parse(await readFile(manifest, 'utf8')))
    const layout = updateLayout(tensors)
    let values = floats(way.base)
    for (const blob of way.blobs) {
      values = await applyDelta(values, bytesSource(await readFile(await fetch(blob))), layout)
    }
    const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength)
    if (digestOf(bytes) !== parameters.digest) return undefined
    await writeDurably(path, bytes)
    await verified.add(path)
    return path
  } catch (error) {
    if (isOfNoUse(error)) return undefined
    throw error
  }
}

/** Deltas are optional, so one that is corrupt or no longer available just causes a full download. */
function isOfNoUse(error: unknown): boolean {
  if (error instanceof TrainingFailure) return error.reason === 'BlobRefused'
  return error instanceof EncodingError || error instanceof RangeError
}

interface Way {
  readonly base: Buffer
  /** The deltas, in the order in which they are applied. */
  readonly blobs: readonly Blob[]
}

/** Finds the shortest delta chain that starts from parameters on disk. */
async function wayFrom(
  { size }: Blob,
  deltas: readonly ParameterDelta[],
  { blobFolder, verified }: DeltaPlace,
): Promise<Way | undefined> {
  const blobs: Blob[] = []
  for (const { baseDigest, blob } of deltas) {
    if (!blob) return undefined
    blobs.unshift(blob)
    const known = { digest: baseDigest, size }
    const path = blobFile(blobFolder, known)
    if (await isWhole(path, known, verified)) return { base: await readFile(path), blobs }
  }
  return undefined
}

function floats({ buffer, byteOffset, byteLength }: Buffer): Float32Array {
  return new Float32Array(buffer.slice(byteOffset, byteOffset + byteLength))
}
