// Serves what is installed on the node, with no hub in reach. Everything is verified as if it had just arrived.
import { mkdir } from 'node:fs/promises'

import { type LoadingContext, loaded, tryOutIfInterrupted } from './loading.ts'
import type { StoredVersion } from './model-store.ts'
import { ModelRefused, type RefusalReason, asModelRefused } from './refusals.ts'
import { readRolloutState } from './rollout-record.ts'
import { type ModelName, checkManifest, checkModel } from './verify.ts'

/** Loads the installed models that do not answer yet. */
export async function restoreModels(context: LoadingContext): Promise<void> {
  await mkdir(context.downloadFolder, { recursive: true })
  for (const model of await context.store.models()) {
    if (context.catalogue.serving(model)) continue
    if (!(await restoreModel(context, model))) context.log.error(model, 'no installed version can be served')
  }
}

/** Loads models again whose thread has died. */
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
  // A version that was rolled back is better than none.
  const ordered = candidates.toSorted(
    (a, b) => Number(a === rolledBack?.stored) - Number(b === rolledBack?.stored),
  )
  let isSetAside = ordered[0] !== candidates[0]
  for (const candidate of ordered) {
    const refusal = await restoreVersion(context, model, candidate)
    if (refusal === undefined) {
      // The next version to come keeps the one on disk that it follows: that must be one that answers.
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
      // Logged when the version is loaded.
    }
  }
  return undefined
}

/** Why the version does not answer; undefined when it does. */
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
    // Not awaited: a stalled upload to the replaced version must not delay what follows.
    catalogue
      .serve(serving)
      ?.thread.retire()
      .catch(() => undefined)
    log.info(identity, 'installed model serves')
    return undefined
  } catch (error) {
    const { reason, message } = asModelRefused(error)
    log.error({ ...identity, reason, detail: message }, 'installed model refused')
    return reason
  }
}
