// Offers a model file with its signed manifest, as `pull`, `run --out` and exports write them. There is no pointer, so
// the store's downgrade check orders the versions.
import type { KeyObject } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join, parse } from 'node:path'

import { EnvelopeError, MAX_ENVELOPE_BYTES } from '#federation/artifact/dsse.ts'
import { type ModelVersionManifest, verifyManifest } from '#federation/artifact/manifest.ts'
import { SIGNED_MANIFEST_FILE } from '#federation/storage/export-layout.ts'
import { computeDigest } from '#util/digest.ts'
import { readBounded } from '#util/files/bounded.ts'

import { type ModelName, modelKey } from '../model-server/store/verify.ts'
import { copyStart, isTfliteFile, readFileState } from './model-file.ts'
import { type Offer, OfferRejectedError, type Source } from './source.ts'

export interface SignedFileOptions {
  readonly file: string
  /** If absent, the manifest is looked for beside the file. */
  readonly manifestFile?: string | undefined
  readonly mayDowngrade: boolean
  readonly model: ModelName
  readonly keys: readonly KeyObject[]
}

export function openSignedFile(options: SignedFileOptions): Source {
  return { check: async () => await readOffer(options) }
}

async function readOffer(options: SignedFileOptions): Promise<Offer> {
  const { file, mayDowngrade } = options
  const { stamp } = await readFileState(file)
  if (await isTfliteFile(file)) {
    const remedy = 'use the ONNX form of the version (pull --format onnx)'
    throw new OfferRejectedError('FileRejected', `${file} is a TensorFlow Lite file; ${remedy}`)
  }
  const manifestFile = options.manifestFile ?? findManifest(file)
  // Opening a named pipe would block.
  await readFileState(manifestFile)
  const envelope = await readBounded(manifestFile, MAX_ENVELOPE_BYTES)
  const { version, model } = verify(envelope, manifestFile, options)
  const manifest = { digest: computeDigest(envelope), size: envelope.byteLength }
  return {
    revision: `${manifest.digest} ${stamp}`,
    version,
    manifest,
    model,
    mayDowngrade,
    readManifest: async () => await Promise.resolve(envelope),
    // One more byte makes a longer file fail the check.
    saveModel: async (path, signal) => await copyStart({ file, size: model.size + 1 }, path, signal),
  }
}

function findManifest(file: string): string {
  const { dir, base, name } = parse(file)
  const names = [`${base}.manifest.json`, `${name}.manifest.json`, SIGNED_MANIFEST_FILE, 'manifest.json']
  const candidates = names.map((each) => join(dir, each))
  const found = candidates.find((candidate) => existsSync(candidate))
  if (found !== undefined) return found
  const remedy = `put it beside the file as one of ${names.join(', ')}, or name it with --manifest`
  throw new OfferRejectedError('FileRejected', `${file} has no signed manifest; ${remedy}`)
}

function verify(
  envelope: Uint8Array,
  path: string,
  { keys, model }: SignedFileOptions,
): ModelVersionManifest {
  try {
    const manifest = verifyManifest(envelope, keys)
    if (modelKey(manifest) === modelKey(model)) return manifest
    const message = `${path} is for the model ${modelKey(manifest)}, expected ${modelKey(model)}`
    throw new OfferRejectedError('FileRejected', message)
  } catch (error) {
    if (error instanceof EnvelopeError)
      throw new OfferRejectedError('FileRejected', `${path}: ${error.message}`)
    throw error
  }
}
