// Reconciles the models on this node with the desired state. On any failure, the loaded version keeps serving.
import { applyRolloutRules } from './rollout-rules.ts'
import {
  type InstallerContext,
  BlobPendingError,
  type InstallTarget,
  installVersion,
  findInstalledManifest,
} from './install-version.ts'
import { saveCreationTimes } from '../store/creation-times.ts'
import { readOverride } from '../store/local-override.ts'
import { toRejection } from '../store/rejections.ts'
import { prefetchUpcoming } from './prefetch.ts'
import { applyThreads, storeSettings } from './serving-threads.ts'
import type { ActiveModel } from './catalog.ts'
import { type ModelName, modelKey } from '../store/verify.ts'

/** Installs the desired models and removes the rest. Returns whether all desired versions are active or staged. */
export async function installModels(
  context: InstallerContext,
  desired: readonly InstallTarget[],
  signal: AbortSignal,
): Promise<boolean> {
  const { catalog, store } = context
  catalog.expect(desired)
  await saveCreationTimes(store, desired)
  for (const model of [...catalog.names(), ...(await store.models())]) {
    if (desired.some(({ namespace, name }) => namespace === model.namespace && name === model.name)) continue
    await remove(context, model)
  }
  for (const model of desired) {
    catalog.counts.setRules(model, model.rules)
    catalog.setDriftPeriod(model, model.driftPeriodSeconds)
    catalog.conversions.set(modelKey(model), model.conversions ?? '')
  }
  let complete = true
  for (const model of desired) {
    await storeSettings(context, model)
    complete = (await ensureInstalled(context, model, signal)) && complete
    await applyThreads(context, model, signal)
  }
  return complete && (await prefetchUpcoming(context, desired, signal))
}

async function remove(context: InstallerContext, model: ModelName): Promise<void> {
  const { catalog, store, guard, log } = context
  const last = await findInstalledManifest(context, model)
  if (last && guard?.keeps(last)) {
    catalog.clearFailure(model)
    return
  }
  if (last) await store.removed.add(last)
  await catalog.remove(model)?.thread.retire()
  await context.personal?.store.remove(model)
  await store.remove(model)
  log.info(model, 'removed model that is no longer desired')
}

async function ensureInstalled(
  context: InstallerContext,
  model: InstallTarget,
  signal: AbortSignal,
): Promise<boolean> {
  const { catalog, store, log } = context
  const { namespace, name, version } = model
  try {
    signal.throwIfAborted()
    const localOverride = await readOverride(store, model)
    const serving = catalog.trusted(model)
    const isActive = serving?.thread.alive === true && isSame(serving, model)
    // At a site, installVersion reports the owner's hold. Resetting the hold here would make the status flicker.
    if (isActive || !context.guard)
      catalog.updateDetails(model, { heldSinceUnixMs: localOverride.heldSinceUnixMs ?? 0 })
    if (isActive) {
      await applyRolloutRules(context, serving.manifest, model.rules)
      await store.discardStaged(model)
      catalog.clearFailure(model)
    } else await installVersion(context, { model, localOverride }, signal)
    return true
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof BlobPendingError) return false
    const rejection = toRejection(error)
    catalog.recordRejection({ namespace, name, version }, rejection)
    log.error(
      { namespace, name, version, reason: rejection.reason, detail: rejection.message },
      'model version rejected',
    )
    return false
  }
}

function isSame(serving: ActiveModel, model: InstallTarget): boolean {
  return serving.manifest.version === model.version && serving.manifestDigest === model.manifest.digest
}
