// Loads installed models from disk without the hub. Stored files are verified just like new downloads.
import { mkdir } from 'node:fs/promises'

import { type LoadingContext, loaded, tryOutIfInterrupted } from './loading.ts'
import type { StoredVersion } from './model-store.ts'
import { ModelRefused, type RefusalReason, asModelRefused } from './refusals.ts'
import { readRolloutState } from './rollout-record.ts'
import { type ModelName, checkManifest, checkModel } from './verify.ts'

/** Loads the installed models that are not serving yet. */
export async function restoreModels(context: LoadingContext): Promise<void> {
  await mkdir(context.downloadFolder, { recursive: true })
  for (const model of await context.store.models()) {
    if (context.catalogue.serving(model)) continue
    if (!(await restoreModel(context, model))) context.log.error(model, 'no installed version can be served')
  }
}

/** Reloads models whose thread has died. */
export async function reviveModels(context: LoadingContext): Promise<void> {
  for (const { manifest, thread } of context.catalogue.all()) {
    if (!thread.alive) await restoreModel(context, manifest)
  }
}

async function restoreModel(context: LoadingContext, { namespace, name }: ModelName): Promise<boolean> {
  const model = { namespace, name }
  const { store, catalogue } = context
  const candidates = await store.candidates(model)
  const rolledBack = await findRolledBack(context, model, candidates)
  // Try a rolled-back version last: it is better than serving nothing.
  const ordered = candidates.toSorted(
    (a, b) => Number(a === rolledBack?.stored) - Number(b === rolledBack?.stored),
  )
  let isSetAside = ordered[0] !== candidates[0]
  for (const candidate of ordered) {
    const refusal = await restoreVersion(context, model, candidate)
    if (refusal === undefined) {
      // The next install keeps only the `current` version as its fallback, so that must be one that works.
      if (isSetAside) await store.prefer(model, candidate)
      if (rolledBack) catalogue.refuse({ ...model, version: rolledBack.stored.version }, rolledBack.refusal)
      return true
    }
    isSetAside ||= refusal === 'ModelSetAside'
  }
  return false
}

async function findRolledBack(
  { store, keys }: LoadingContext,
  model: ModelName,
  candidates: readonly StoredVersion[],
): Promise<{ stored: StoredVersion; refusal: ModelRefused } | undefined> {
  for (const stored of candidates) {
    try {
      const manifest = checkManifest(
        await store.readManifest(stored),
        { ...model, version: stored.version },
        keys,
      )
      const { failure } = await readRolloutState(store, manifest)
      if (failure !== undefined) return { stored, refusal: new ModelRefused('ModelFailing', failure) }
    } catch {
      // The error is logged when the version is loaded.
    }
  }
  return undefined
}

/** Returns the rejection reason, or undefined if the version is now serving. */
export async function restoreVersion(
  context: LoadingContext,
  model: ModelName,
  candidate: StoredVersion,
): Promise<RefusalReason | undefined> {
  const { store, keys, catalogue, loader, firstMinutes, log } = context
  const identity = { ...model, version: candidate.version }
  try {
    const envelope = await store.readManifest(candidate)
    const manifest = checkManifest(envelope, identity, keys)
    const { digest } = manifest.model
    await firstMinutes.admit(model, digest)
    await tryOutIfInterrupted(context, store.modelFile(candidate), manifest.model)
    const serving = await loader.guarded(digest, async () => {
      const verified = checkModel(manifest, await store.readModel(candidate, manifest))
      return await loaded(context, verified, envelope)
    })
    serving.thread.observe(await firstMinutes.begin(model, digest, { isNew: false }))
    // Not awaited: a stalled upload to the replaced version must not block the caller.
    catalogue
      .serve(serving)
      ?.thread.retire()
      .catch(() => undefined)
    log.info(identity, 'restored installed model')
    return undefined
  } catch (error) {
    const { reason, message } = asModelRefused(error)
    log.error({ ...identity, reason, detail: message }, 'failed to restore installed model')
    return reason
  }
}
