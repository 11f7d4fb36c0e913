// Loads the previous or next version as a shadow model when the hub requests a comparison with the active version.
// Shadow models are loaded from disk and are unloaded before an install.
import { isUntrained } from '#federation/artifact/untrained.ts'
import { isWeightsOnly } from '#federation/artifact/model-format.ts'
import type { SerialQueue } from '#util/serial-queue.ts'
import { computeDigest } from '#util/digest.ts'

import type { HubSilence } from '../monitoring/hub-silence.ts'
import type { InstallerContext, InstallTarget } from './install-version.ts'
import { installModels } from './install.ts'
import type { LoadingContext } from './load.ts'
import { shadowJournalKey } from '../runtime/loader.ts'
import { readThreads } from '../store/serving-settings.ts'
import type { StoredDir } from '../store/store.ts'
import type { ShadowModel, ShadowRunner } from '../monitoring/shadow-runner.ts'
import { checkManifest, checkModel, modelKey } from '../store/verify.ts'

export interface ServerContext extends LoadingContext {
  readonly shadow: ShadowRunner
  readonly silence: HubSilence
  /** Serializes all operations that change which versions are loaded. */
  readonly passes: SerialQueue
  /** Aborts when a new agent has taken over. No further pass runs then. */
  readonly replaced?: AbortSignal
}

/** Installs the desired models, then loads their shadow models. */
export async function installAndCompare(
  context: ServerContext & InstallerContext,
  desired: readonly InstallTarget[],
  signal: AbortSignal,
): Promise<boolean> {
  const { shadow, trials } = context
  const retained = await findShadowModels(context, desired)
  await shadow.retainOnly(retained)
  const onTrial = new Set(retained.filter(({ isNext }) => isNext).map(({ manifest }) => modelKey(manifest)))
  for (const model of desired) if (!onTrial.has(modelKey(model))) trials.end(model)
  const complete = await installModels(context, desired, signal)
  for (const shadowModel of await findShadowModels(context, desired)) {
    const isRunning = await shadow.start(shadowModel)
    if (shadowModel.isNext && !isRunning) trials.skip(shadowModel.manifest)
  }
  return complete
}

async function findShadowModels(
  context: ServerContext,
  desired: readonly InstallTarget[],
): Promise<ShadowModel[]> {
  const shadows: ShadowModel[] = []
  for (const model of desired) {
    const serving = context.catalog.serving(model)
    if (!serving || !model.rules || isWeightsOnly(serving.manifest)) continue
    const isLoaded = serving.manifestDigest === model.manifest.digest
    try {
      const shadowModel = await (isLoaded
        ? findPreviousVersion(context, model)
        : findNextVersion(context, model))
      if (shadowModel && !isWeightsOnly(shadowModel.manifest)) shadows.push(shadowModel)
    } catch (error) {
      const { namespace, name } = model
      context.log.warn(
        { namespace, name, detail: String(error) },
        'failed to read stored version for shadow comparison',
      )
    }
  }
  return shadows
}

async function findPreviousVersion(
  context: ServerContext,
  model: InstallTarget,
): Promise<ShadowModel | undefined> {
  const { catalog, store, keys } = context
  const { namespace, name, rules } = model
  const percent = rules?.comparedPercent ?? 0
  const loaded = catalog.serving(model)?.manifest
  if (percent === 0 || !loaded) return undefined
  const stored = (await store.candidates(model)).find(({ version }) => version < loaded.version)
  if (!stored) return undefined
  const identity = { namespace, name, version: stored.version }
  const manifest = checkManifest(await store.readManifest(stored), identity, keys)
  if (manifest.uid !== loaded.uid || isUntrained(manifest)) return undefined
  return { manifest, percent, isNext: false, load: async () => await load(context, stored, manifest) }
}

async function findNextVersion(
  context: ServerContext,
  model: InstallTarget,
): Promise<ShadowModel | undefined> {
  const { store, keys, trials } = context
  const percent = model.rules?.shadowPercent ?? 0
  const stored = percent > 0 ? await store.findStaged(model) : undefined
  if (!stored) return undefined
  const envelope = await store.readManifest(stored)
  if (computeDigest(envelope) !== model.manifest.digest) return undefined
  const manifest = checkManifest(envelope, model, keys)
  if (!trials.isOpen(manifest)) return undefined
  const begin = async () => await trials.begin(manifest, async () => await load(context, stored, manifest))
  return { manifest, percent, isNext: true, load: begin }
}

/** Uses a separate crash journal key: a version that crashes as a shadow may fit in memory when it runs alone. */
async function load(
  { loader, store, personal }: ServerContext,
  stored: StoredDir,
  manifest: ShadowModel['manifest'],
): ReturnType<ShadowModel['load']> {
  // Compare the model that this node would serve.
  const threads = await readThreads(store, manifest)
  const options = { threads, toJournalKey: shadowJournalKey }
  const personalized = await personal?.load(manifest, store.modelFile(stored, manifest), options)
  if (personalized?.thread) return personalized.thread
  return await loader.runGuarded(shadowJournalKey(manifest.model.digest), async () => {
    return await loader.load(checkModel(manifest, await store.readModel(stored, manifest)).bytes, threads)
  })
}
