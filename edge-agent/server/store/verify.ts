// Verifies a model before it is loaded. A trusted key must have signed a manifest for exactly this model, and the bytes
// must match the manifest's digest. Callers must load the returned buffer and not reread the file.
import type { KeyObject } from 'node:crypto'

import { EnvelopeError } from '#federation/artifact/dsse.ts'
import { type ModelVersionManifest, verifyManifest } from '#federation/artifact/manifest.ts'
import { computeDigest } from '#lib/digest.ts'

import { ModelRejectedError } from './rejections.ts'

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
  keys: readonly KeyObject[],
): ModelVersionManifest {
  const manifest = verifySignature(envelope, keys)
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
  const { digest, size } = manifest.model
  if (bytes.byteLength !== size) {
    throw new ModelRejectedError(
      'DigestMismatch',
      `the model has ${bytes.byteLength} bytes, but its manifest declares ${size}`,
    )
  }
  const actual = computeDigest(bytes)
  if (actual === digest) return { manifest, bytes }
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
