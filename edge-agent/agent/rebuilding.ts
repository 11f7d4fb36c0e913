// Makes the file of a new version from the one that answers, where the hub offers the difference and it is less than what is still to be
// fetched. The file lies where a download would have put it, and has the digest that the manifest signs.
import { rm } from 'node:fs/promises'

import type { ModelVersionManifest } from '#federation/artefact/manifest.ts'
import { sizeOf } from '#federation/coordinator/store/files.ts'
import { type BlobReference, blobFile, partialFile } from '#federation/wire/download.ts'

import { type LoadingContext, usable } from './loading.ts'
import { ModelRefused } from './refusals.ts'

/** ModelDelta of the wire. */
export interface OfferedDelta {
  readonly baseDigest: string
  readonly blob?: BlobReference | undefined
}

export interface Offers {
  readonly deltas: readonly OfferedDelta[]
  /** Rejects with ModelRefused where the blob cannot be had. */
  readonly fetch: (blob: BlobReference) => Promise<string>
  readonly signal: AbortSignal
}

/** @returns the path of the file; undefined where the whole one must be fetched, whatever the reason */
export async function rebuild(
  { catalogue, store, downloadFolder, loader, log }: LoadingContext,
  manifest: ModelVersionManifest,
  { deltas, fetch, signal }: Offers,
): Promise<string | undefined> {
  const base = catalogue.serving(manifest)?.manifest
  const delta = deltas.find(({ baseDigest }) => baseDigest === base?.model.digest)?.blob
  const found = base && (await store.find(base))
  if (!delta || !found) return undefined
  const path = blobFile(downloadFolder, manifest.model)
  const arrived = (await sizeOf(path)) ?? (await sizeOf(partialFile(path))) ?? 0
  if (arrived + delta.size >= manifest.model.size) return undefined
  const { namespace, name, version } = manifest
  try {
    const work = {
      base: store.modelFile(found),
      delta: await fetch(delta),
      next: { path, ...manifest.model },
    }
    await loader.guarded(delta.digest, async () => await usable(loader.rebuild(work, signal)))
    log.info({ namespace, name, version, bytes: delta.size }, 'model version made from the one before')
    return path
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof ModelRefused)) throw error
    // Or the next pass would try it again.
    await rm(blobFile(downloadFolder, delta), { force: true })
    log.warn(
      { namespace, name, version, detail: error.message },
      'fetching the whole file: its difference is of no use',
    )
    return undefined
  }
}
