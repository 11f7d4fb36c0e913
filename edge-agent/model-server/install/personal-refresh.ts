// Picks up personal parameters that arrive after their version, stores them with it, and deletes those no longer needed.
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { isWeightsOnly } from '#federation/artifact/model-format.ts'

import { type PersonalModels, toFailure } from '../personal/personal-models.ts'
import { PersonalError } from '../personal/reasons.ts'
import { checkManifest } from '../store/verify.ts'
import type { ActiveModel } from './catalog.ts'
import type { LoadingContext } from './load.ts'

export interface PersonalizingContext extends LoadingContext {
  readonly personal: PersonalModels
}

/** Call every few seconds. `retry` also loads parameters again that have failed, for example for lack of memory. */
export async function refreshPersonalModels(context: PersonalizingContext, retry = false): Promise<void> {
  if (!(await context.personal.store.isUsed())) return
  for (const serving of context.catalog.all())
    if (!isWeightsOnly(serving.manifest)) await refresh(context, serving, retry)
}

async function refresh(context: PersonalizingContext, serving: ActiveModel, retry: boolean): Promise<void> {
  const { round, triedRound } = serving.personal ?? { round: 0, triedRound: 0 }
  const { sources, problem } = await context.personal.store.find(serving.manifest)
  const [newest] = sources
  if (newest && newest.round > (retry ? round : triedRound)) await reload(context, serving)
  if (!newest && round === 0) context.catalog.setPersonal(serving, problem && toFailure(problem, 0))
}

async function reload(context: PersonalizingContext, serving: ActiveModel): Promise<void> {
  const { catalog, store, crashGuard } = context
  const { manifest } = serving
  const stored = await store.find(manifest)
  if (!stored) return
  const { threads } = serving.thread
  const { thread, personal } = await context.personal.load(manifest, store.modelFile(stored, manifest), {
    threads,
  })
  if (!thread) {
    // A personalized model that is already loaded stays.
    const loaded = serving.personal?.round ? serving.personal : undefined
    catalog.setPersonal(serving, personal && { ...(loaded ?? personal), triedRound: personal.triedRound })
    return
  }
  catalog.replace({ ...serving, thread, personal })
  // Do not await this: a client's stalled request to the replaced model must not block installs.
  serving.thread.retire().catch(() => undefined)
  thread.observe(await crashGuard.begin(manifest, manifest.model.digest, { isNew: false }))
}

/** Stores handed-over parameters with their versions, and deletes those whose versions are gone. */
export async function tidyPersonalParameters(
  context: PersonalizingContext,
  now: () => number,
): Promise<void> {
  const { personal } = context
  if (!(await personal.store.isUsed())) return
  const campaigns = new Set<string>()
  for (const manifest of await listStoredManifests(context)) {
    if (manifest.campaign !== undefined) campaigns.add(manifest.campaign)
    await keepParameters(context, manifest)
  }
  await personal.store.sweep(campaigns, now())
}

async function keepParameters(
  { catalog, personal, log }: PersonalizingContext,
  manifest: ModelVersionManifest,
): Promise<void> {
  const serving = catalog.serving(manifest)
  const isActive = serving?.manifest.version === manifest.version
  if (isActive) await personal.store.markServed(manifest)
  const [newest] = (await personal.store.find(manifest)).sources
  if (!newest || newest.isCopy || (isActive && serving.personal?.round !== newest.round)) return
  await personal.store.copy(manifest, newest).catch((error: unknown) => {
    // Invalid parameters are reported when the version is loaded.
    if (error instanceof PersonalError) return
    const { namespace, name, version } = manifest
    log.warn({ namespace, name, version, error: String(error) }, 'failed to store personal parameters')
  })
}

async function listStoredManifests({ store, keys }: LoadingContext): Promise<ModelVersionManifest[]> {
  const manifests = []
  for (const model of await store.models()) {
    const staged = await store.findStaged(model)
    for (const stored of [...(staged ? [staged] : []), ...(await store.candidates(model))]) {
      try {
        manifests.push(
          checkManifest(await store.readManifest(stored), { ...model, version: stored.version }, keys),
        )
      } catch {
        // The error is logged when the version is loaded.
      }
    }
  }
  return manifests
}
