// Verifies a model before it is loaded. A trusted key must have signed a manifest for exactly this model, and the bytes
// must match the manifest's digest. Callers must load the returned buffer and not reread the file.
import type { KeyObject } from 'node:crypto'
import { open } from 'node:fs/promises'

import { type Live, resolveLive } from '#util/live.ts'
import { EnvelopeError } from '#federation/artifact/dsse.ts'
import { type ModelVersionManifest, verifyManifest } from '#federation/artifact/manifest.ts'
import { computeDigest, computeFileDigest } from '#util/digest.ts'
import { readHeader } from '#util/safetensors/file.ts'
import { SafetensorsError } from '#util/safetensors/header.ts'

import { ModelRejectedError } from './rejections.ts'

export type TrustedKeys = Live<readonly KeyObject[]>

export interface ModelName {
  readonly namespace: string
  readonly name: string
}

/** The key is unambiguous, because neither the namespace nor the name can contain a slash. */
export function modelKey({ namespace, name }: ModelName): string {
  return `${namespace}/${name}`
}

export interface ModelIdentity extends ModelName {
  readonly version: number
}

export interface VerifiedModel<Manifest = ModelVersionManifest> {
  readonly manifest: Manifest
  readonly bytes: Uint8Array
}

/** Returns the manifest if it has a trusted signature and names the expected model and version. */
export function checkManifest(
  envelope: Uint8Array,
  expected: ModelIdentity,
  keys: TrustedKeys,
): ModelVersionManifest {
  const manifest = verifySignature(envelope, resolveLive(keys))
  for (const field of ['namespace', 'name', 'version'] as const) {
    if (manifest[field] === expected[field]) continue
    throw new ModelRejectedError(
      'ManifestMismatch',
      `the manifest is for ${field} ${manifest[field]}, expected ${expected[field]}`,
    )
  }
  return manifest
}

export function checkModel<Manifest extends Pick<ModelVersionManifest, 'model'>>(
  manifest: Manifest,
  bytes: Uint8Array,
): VerifiedModel<Manifest> {
  checkSize(manifest.model, bytes.byteLength)
  checkDigest(manifest.model, computeDigest(bytes))
  return { manifest, bytes }
}

/** Verifies a safetensors file. Holds only its header in memory. */
export async function checkWeights({ model }: ModelVersionManifest, path: string): Promise<void> {
  await using file = await open(path)
  checkSize(model, (await file.stat()).size)
  checkDigest(model, await computeFileDigest(path))
  try {
    await readHeader(file)
  } catch (error) {
    if (error instanceof SafetensorsError) throw new ModelRejectedError('WeightsInvalid', error.message)
    throw error
  }
}

function checkSize({ size }: ModelVersionManifest['model'], actual: number): void {
  if (actual === size) return
  throw new ModelRejectedError(
    'DigestMismatch',
    `the model has ${actual} bytes, but its manifest declares ${size}`,
  )
}

function checkDigest({ digest }: ModelVersionManifest['model'], actual: string): void {
  if (actual === digest) return
  throw new ModelRejectedError(
    'DigestMismatch',
    `the model has the digest ${actual}, but its manifest declares ${digest}`,
  )
}

function verifySignature(envelope: Uint8Array, keys: readonly KeyObject[]): ModelVersionManifest {
  try {
    return verifyManifest(envelope, keys)
  } catch (error) {
    if (error instanceof EnvelopeError) throw new ModelRejectedError('ManifestUntrusted', error.message)
    throw error
  }
}
