// Reconciles the models on this node with the desired state. On any failure, the loaded version keeps serving.
import { applyRolloutRules } from './attempts.ts'
import {
  type InstallerContext,
  NotFetched,
  type WantedModel,
  install,
  installedManifest,
} from './installation.ts'
import { readOwnersWord } from './owners-word.ts'
import { asModelRefused } from './refusals.ts'
import { keepUpcoming } from './upcoming.ts'
import type { Serving } from './catalogue.ts'
import type { ModelName } from './verify.ts'

/**
 * Runs one pass over the desired models and removes all others.
 * @returns whether every desired version is active, or staged and awaiting activation
 */
export async function installModels(
  context: InstallerContext,
  wanted: readonly WantedModel[],
  signal: AbortSignal,
): Promise<boolean> {
  const { catalogue, store } = context
  catalogue.expect(wanted)
  for (const model of [...catalogue.names(), ...(await store.models())]) {
    if (wanted.some(({ namespace, name }) => namespace === model.namespace && name === model.name)) continue
    await remove(context, model)
  }
  for (const model of wanted) catalogue.counts.follow(model, model.rules)
  let complete = true
  for (const model of wanted) complete = (await ensure(context, model, signal)) && complete
  return complete && (await keepUpcoming(context, wanted, signal))
}

async function remove(context: InstallerContext, model: ModelName): Promise<void> {
  const { catalogue, store, log } = context
  const last = await installedManifest(context, model)
  if (last) await store.removed.remember(last)
  await catalogue.remove(model)?.thread.retire()
  await store.remove(model)
  log.info(model, 'removed model that is no longer desired')
}

async function ensure(context: InstallerContext, model: WantedModel, signal: AbortSignal): Promise<boolean> {
  const { catalogue, store, log } = context
  const { namespace, name, version } = model
  try {
    signal.throwIfAborted()
    const word = await readOwnersWord(store, model)
    catalogue.note(model, { heldSinceUnixMs: word.heldSinceUnixMs ?? 0 })
    const serving = catalogue.serving(model)
    if (serving?.thread.alive && isSame(serving, model)) {
      await applyRolloutRules(context, serving.manifest, model.rules)
      await store.discardPrepared(model)
      catalogue.settle(model)
    } else await install(context, { model, word }, signal)
    return true
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof NotFetched) return false
    const refusal = asModelRefused(error)
    catalogue.refuse({ namespace, name, version }, refusal)
    log.error(
      { namespace, name, version, reason: refusal.reason, detail: refusal.message },
      'model version rejected',
    )
    return false
  }
}

function isSame(serving: Serving, model: WantedModel): boolean {
  return serving.manifest.version === model.version && serving.manifestDigest === model.manifest.digest
}
