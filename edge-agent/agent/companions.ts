// Keeps another version in memory beside the loaded one for as long as the hub wants to know how often they agree: the one before, or the
// next one until it takes over. It comes from the node's disk, also after a restart, and gives its memory back before a version is loaded.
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
  /** Whatever changes which versions are loaded takes turns here. */
  readonly passes: SerialQueue
}

/** One pass over everything that is wanted, as the installer does it. */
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
      context.log.warn({ namespace, name, detail: String(error) }, 'a version on the disk cannot be read')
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

/** Noted under a key of its own: the node may have to serve this version alone. */
async function load(
  { loader, store }: ServingContext,
  stored: StoredFolder,
  manifest: Companion['manifest'],
): ReturnType<Companion['load']> {
  return await loader.guarded(companionKey(manifest.model.digest), async () => {
    return await loader.load(checkModel(manifest, await store.readModel(stored, manifest)).bytes)
  })
}
