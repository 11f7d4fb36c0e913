// Loads installed models from disk without the hub. Stored files are verified just like new downloads.
import { mkdir } from 'node:fs/promises'

import { type LoadingContext, loadModel, smokeTestIfInterrupted } from './load.ts'
import { checkStoredManifest } from './version-guard.ts'
import type { StoredVersion } from '../store/store.ts'
import { ModelRejectedError, type RejectionReason, toRejection } from '../store/rejections.ts'
import { readRolloutState } from '../store/rollout-record.ts'
import { type ModelName, checkManifest, checkModel, modelKey } from '../store/verify.ts'

/** The stored files may be intact after these failures. */
const NODE_FAILURES: readonly RejectionReason[] = ['DiskUnusable', 'InternalError']

/** Loads the installed models that are not serving yet. */
export async function restoreModels(context: LoadingContext): Promise<void> {
  await mkdir(context.downloadFolder, { recursive: true })
  for (const model of await context.store.models()) {
    if (context.catalog.serving(model)) continue
    if (!(await restoreModel(context, model))) context.log.error(model, 'no installed version can be served')
  }
}

export async function reloadDeadModels(context: LoadingContext): Promise<void> {
  for (const { manifest, thread } of context.catalog.all()) {
    if (!thread.alive) await restoreModel(context, manifest)
  }
}

/** Follows the versions that another agent has activated since this one loaded its models. */
export async function reloadChangedModels(context: LoadingContext, before: CurrentVersions): Promise<void> {
  const now = await listCurrentVersions(context)
  for (const model of await context.store.models())
    if (now.get(modelKey(model)) !== before.get(modelKey(model))) await restoreModel(context, model)
}

type CurrentVersions = ReadonlyMap<string, string | undefined>

export async function listCurrentVersions({ store }: LoadingContext): Promise<CurrentVersions> {
  const versions = new Map<string, string | undefined>()
  for (const model of await store.models())
    versions.set(modelKey(model), (await store.candidates(model))[0]?.name)
  return versions
}

async function restoreModel(context: LoadingContext, { namespace, name }: ModelName): Promise<boolean> {
  const model = { namespace, name }
  const { store, catalog } = context
  const candidates = await store.candidates(model)
  const rolledBack = await findRolledBack(context, model, candidates)
  // A rolled-back version is the last resort. Serving it is better than serving nothing.
  const ordered = candidates.toSorted(
    (a, b) => Number(a === rolledBack?.stored) - Number(b === rolledBack?.stored),
  )
  let skippedCurrent = ordered[0] !== candidates[0]
  let mayBeIntact = false
  for (const candidate of ordered) {
    const rejection = await restoreVersion(context, model, candidate)
    if (rejection === undefined) {
      // The next install keeps only `current` as its fallback, so point `current` at a version that loads.
      if (skippedCurrent) await store.setCurrent(model, candidate)
      if (rolledBack)
        catalog.recordRejection({ ...model, version: rolledBack.stored.version }, rolledBack.rejection)
      return true
    }
    skippedCurrent ||= rejection === 'ModelSetAside'
    mayBeIntact ||= NODE_FAILURES.includes(rejection)
  }
  if (!mayBeIntact) await withdraw(context, model)
  return false
}

/** The user's server must not start on a version that no longer passes verification. */
async function withdraw({ store, log }: LoadingContext, model: ModelName): Promise<void> {
  await store
    .withdraw(model)
    .catch((error: unknown) =>
      log.error({ ...model, error: String(error) }, 'failed to withdraw safetensors version'),
    )
}

async function findRolledBack(
  { store, keys }: LoadingContext,
  model: ModelName,
  candidates: readonly StoredVersion[],
): Promise<{ stored: StoredVersion; rejection: ModelRejectedError } | undefined> {
  for (const stored of candidates) {
    try {
      const manifest = checkManifest(
        await store.readManifest(stored),
        { ...model, version: stored.version },
        keys,
      )
      const { failure } = await readRolloutState(store, manifest)
      if (failure !== undefined) return { stored, rejection: new ModelRejectedError('ModelFailing', failure) }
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
): Promise<RejectionReason | undefined> {
  const { store, catalog, crashGuard, log } = context
  const identity = { ...model, version: candidate.version }
  try {
    const envelope = await store.readManifest(candidate)
    const manifest = checkStoredManifest(envelope, identity, context)
    const { digest } = manifest.model
    await crashGuard.assertAllowed(model, digest)
    const modelFile = store.modelFile(candidate, manifest)
    await smokeTestIfInterrupted(context, modelFile, manifest)
    const read = async () => checkModel(manifest, await store.readModel(candidate, manifest))
    const serving = await loadModel(context, { manifest, envelope, modelFile, read })
    await store.provide(manifest, candidate)
    serving.thread.observe(await crashGuard.begin(model, digest, { isNew: false }))
    // Do not await this: a client's stalled request to the replaced version must not block the caller.
    catalog
      .activate(serving)
      ?.thread.retire()
      .catch(() => undefined)
    log.info(identity, 'restored installed model')
    return undefined
  } catch (error) {
    const { reason, message } = toRejection(error)
    log.error({ ...identity, reason, detail: message }, 'failed to restore installed model')
    return reason
  }
}
