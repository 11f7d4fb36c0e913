// Keeps a shadow model loaded next to the active version while the hub wants their agreement measured: either the
// previous version, or the next one until it becomes active. Shadows load from disk and are unloaded before an install.
import type { SerialQueue } from '#federation/serial-queue.ts'
import { digestOf } from '#federation/wire/digest.ts'

import type { HubSilence } from './hub-silence.ts'
import type { InstallerContext, WantedModel } from './installation.ts'
import { installModels } from './installer.ts'
import type { LoadingContext } from './loading.ts'
import { companionKey } from './model-loader.ts'
import type { StoredFolder } from './model-store.ts'
import type { Companion, Shadow } from './shadow.ts'
import { checkManifest, checkModel, keyOf } from './verify.ts'

export interface ServingContext extends LoadingContext {
  readonly shadow: Shadow
  readonly silence: HubSilence
  /** Serializes all operations that change which versions are loaded. */
  readonly passes: SerialQueue
}

/** Runs one install pass over the desired models, then loads their shadow models. */
export async function installAndCompare(
  context: ServingContext & InstallerContext,
  wanted: readonly WantedModel[],
  signal: AbortSignal,
): Promise<boolean> {
  const { shadow, trials } = context
  const kept = await companionsOf(context, wanted)
  await shadow.keep(kept)
  const onTrial = new Set(kept.filter(({ isNext }) => isNext).map(({ manifest }) => keyOf(manifest)))
  for (const model of wanted) if (!onTrial.has(keyOf(model))) trials.end(model)
  const complete = await installModels(context, wanted, signal)
  for (const companion of await companionsOf(context, wanted)) {
    const isAnswering = await shadow.accompany(companion)
    if (companion.isNext && !isAnswering) trials.skip(companion.manifest)
  }
  return complete
}

async function companionsOf(context: ServingContext, wanted: readonly WantedModel[]): Promise<Companion[]> {
  const companions: Companion[] = []
  for (const model of wanted) {
    const serving = context.catalogue.serving(model)
    if (!serving || !model.rules) continue
    const isLoaded = serving.manifestDigest === model.manifest.digest
    try {
      const companion = await (isLoaded ? versionBefore(context, model) : nextVersion(context, model))
      if (companion) companions.push(companion)
    } catch (error) {
      const { namespace, name } = model
      context.log.warn(
        { namespace, name, detail: String(error) },
        'failed to read stored version for shadow comparison',
      )
    }
  }
  return companions
}

async function versionBefore(context: ServingContext, model: WantedModel): Promise<Companion | undefined> {
  const { catalogue, store, keys } = context
  const { namespace, name, rules } = model
  const percent = rules?.comparedPercent ?? 0
  const loaded = catalogue.serving(model)?.manifest
  if (percent === 0 || !loaded) return undefined
  const stored = (await store.candidates(model)).find(({ version }) => version < loaded.version)
  if (!stored) return undefined
  const identity = { namespace, name, version: stored.version }
  const manifest = checkManifest(await store.readManifest(stored), identity, keys)
  if (manifest.uid !== loaded.uid) return undefined
  return { manifest, percent, isNext: false, load: async () => await load(context, stored, manifest) }
}

async function nextVersion(context: ServingContext, model: WantedModel): Promise<Companion | undefined> {
  const { store, keys, trials } = context
  const percent = model.rules?.shadowPercent ?? 0
  const stored = percent > 0 ? await store.prepared(model) : undefined
  if (!stored) return undefined
  const envelope = await store.readManifest(stored)
  if (digestOf(envelope) !== model.manifest.digest) return undefined
  const manifest = checkManifest(envelope, model, keys)
  if (!trials.isOpen(manifest)) return undefined
  const begin = async () => await trials.begin(manifest, async () => await load(context, stored, manifest))
  return { manifest, percent, isNext: true, load: begin }
}

/** Journaled under a separate key: a version that crashes as a shadow may still fit in memory on its own. */
async function load(
  { loader, store }: ServingContext,
  stored: StoredFolder,
  manifest: Companion['manifest'],
): ReturnType<Companion['load']> {
  return await loader.guarded(companionKey(manifest.model.digest), async () => {
    return await loader.load(checkModel(manifest, await store.readModel(stored, manifest)).bytes)
  })
}
