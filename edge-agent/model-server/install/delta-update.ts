// Builds and verifies a new version from the active version and a delta, if the delta is a smaller download.
import { rm } from 'node:fs/promises'

import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { isWeightsOnly } from '#federation/artifact/model-format.ts'
import { type BlobReference, blobFile, partialFile } from '#federation/wire/blob-files.ts'
import { getFileSize } from '#util/files/records.ts'

import { type LoadingContext, mapLoadErrors } from './load.ts'
import { ModelRejectedError } from '../store/rejections.ts'

/** Mirrors the proto message ModelDelta. */
export interface OfferedDelta {
  readonly baseDigest: string
  readonly blob?: BlobReference | undefined
}

export interface DeltaOptions {
  readonly deltas: readonly OfferedDelta[]
  /** Rejects with ModelRejectedError if the blob cannot be downloaded. */
  readonly fetch: (blob: BlobReference) => Promise<string>
  readonly signal: AbortSignal
}

/** Returns the file's path, or undefined if the caller must download the full model. */
export async function buildFromDelta(
  { catalog, store, downloadFolder, loader, log }: LoadingContext,
  manifest: ModelVersionManifest,
  { deltas, fetch, signal }: DeltaOptions,
): Promise<string | undefined> {
  const base = catalog.serving(manifest)?.manifest
  const delta = deltas.find(({ baseDigest }) => baseDigest === base?.model.digest)?.blob
  const found = base && (await store.find(base))
  if (!delta || !found) return undefined
  const path = blobFile(downloadFolder, manifest.model)
  if ((await countDownloaded(path)) + delta.size >= manifest.model.size) return undefined
  const { namespace, name, version } = manifest
  if (!fitsMemory(loader, manifest)) {
    log.info({ namespace, name, version }, 'too little memory to apply delta; downloading the full model')
    return undefined
  }
  try {
    const job = {
      base: store.modelFile(found, base),
      delta: await fetch(delta),
      next: { path, ...manifest.model },
    }
    await loader.runGuarded(delta.digest, async () => await mapLoadErrors(loader.rebuild(job, signal)))
    log.info({ namespace, name, version, bytes: delta.size }, 'built model version from delta')
    return path
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof ModelRejectedError)) throw error
    // Delete the delta, or the next sync would retry it.
    await rm(blobFile(downloadFolder, delta), { force: true })
    log.warn(
      { namespace, name, version, detail: error.message },
      'failed to apply delta; downloading the full model',
    )
    return undefined
  }
}

async function countDownloaded(path: string): Promise<number> {
  return (await getFileSize(path)) ?? (await getFileSize(partialFile(path))) ?? 0
}

/** A safetensors version is never loaded, so it may be much larger than the agent's memory. */
function fitsMemory(loader: LoadingContext['loader'], manifest: ModelVersionManifest): boolean {
  return !isWeightsOnly(manifest) || loader.canRebuild?.(manifest.model.size) !== false
}
