// Encodes a trained update and persists it with the node's next state, whichever engine trained it.
import { join } from 'node:path'

import type { ParameterLayout } from '#federation/parameter-layout.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { computeDigest, digestHex } from '#util/digest.ts'
import { writeDurably } from '#util/files/durable.ts'
import { retryOnFullDisk } from '#util/files/reclaim-space.ts'

import { toBytes } from '#util/typed-arrays.ts'
import type { ModelFiles, TrainJob, TrainJobResult } from '../jobs.ts'
import type { StateVector } from './client-state.ts'
import { encodeForUpload, type RawUpdate } from './encoding.ts'

type Destination = Pick<TrainJob, 'encoding' | 'stateFolder' | 'outputFolder' | 'outputName'>

export async function writeUpdate(
  raw: RawUpdate,
  layout: ParameterLayout,
  { encoding, stateFolder, outputFolder, outputName }: Destination,
): Promise<Pick<TrainJobResult, 'digest' | 'size' | 'state'>> {
  const { bytes, state: vectors } = await encodeForUpload(raw, layout, encoding)
  const digest = await writeWithDigest(join(outputFolder, outputName), bytes)
  const state: StateVector[] = []
  for (const [name, values] of Object.entries(vectors))
    state.push(await writeStateVector(stateFolder, name, toBytes(values)))
  return { digest, size: bytes.byteLength, state }
}

/** Writes the update of a round that sums integers. No codec applies, because the words must arrive unchanged. */
export async function writeIntegerUpdate(
  words: Int32Array,
  { sumLength, outputFolder, outputName }: TrainJob<ModelFiles>,
): Promise<Pick<TrainJobResult, 'digest' | 'size' | 'state'>> {
  if (words.length !== sumLength)
    throw new TrainingFailure(
      'AssignmentRejected',
      `the round sums ${sumLength ?? 'no'} integers, but the node has computed ${words.length}; run the same release on the hub and the node`,
    )
  const digest = await writeWithDigest(join(outputFolder, outputName), toBytes(words))
  return { digest, size: words.byteLength, state: [] }
}

async function writeWithDigest(path: string, bytes: Uint8Array): Promise<string> {
  const written = retryOnFullDisk(async () => await writeDurably(path, bytes))
  // Compute the digest while the write is in progress.
  const digest = computeDigest(bytes)
  await written
  return digest
}

/** The name includes the digest, so that an earlier update's state is never overwritten. */
export function describeStateFile(name: string, digest: string): StateVector {
  return { name, file: `${name}.${digestHex(digest).slice(0, 16)}`, digest }
}

async function writeStateVector(folder: string, name: string, bytes: Uint8Array): Promise<StateVector> {
  const vector = describeStateFile(name, computeDigest(bytes))
  await retryOnFullDisk(async () => await writeDurably(join(folder, vector.file), bytes))
  return vector
}
