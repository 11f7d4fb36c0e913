// Serves what is installed on the node, with no hub in reach. Everything is verified as if it had just arrived.
import { mkdir } from 'node:fs/promises'

import { type LoadingContext, loaded } from './loading.ts'
import type { StoredVersion } from './model-store.ts'
import { type RefusalReason, asModelRefused } from './refusals.ts'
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
  let isSetAside = false
  for (const candidate of await context.store.candidates(model)) {
    const refusal = await restore(context, model, candidate)
    if (refusal === undefined) {
      // The next version to come keeps the one on disk that it follows: that must be one that answers.
      if (isSetAside) await context.store.prefer(model, candidate)
      return true
    }
    isSetAside ||= refusal === 'ModelSetAside'
  }
  return false
}

/** Why the version does not answer; undefined when it does. */
async function restore(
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
    const serving = await loader.guarded(digest, async () => {
      const verified = checkModel(manifest, await store.readModel(candidate, manifest))
      return await loaded(context, verified, envelope)
    })
    await firstMinutes.begin(model, digest, { isNew: false })
    await catalogue.serve(serving)?.thread.terminate()
    log.info(identity, 'installed model serves')
    return undefined
  } catch (error) {
    const { reason, message } = asModelRefused(error)
    log.error({ ...identity, reason, detail: message }, 'installed model refused')
    return reason
  }
}
