// Installs one version: fetch, verify, smoke-test, load, persist, activate. The order matters: nothing is loaded before
// it is verified, and nothing serves before it is on disk, where a restart can find it. A stored version is not fetched
// or smoke-tested again, and a loaded version is not reloaded.
import { MAXIMUM_ENVELOPE_BYTES } from '#federation/artefact/dsse.ts'
import type { ModelVersionManifest } from '#federation/artefact/manifest.ts'
import { digestOf } from '#federation/wire/digest.ts'
import { type BlobReference, DownloadRefused } from '#federation/wire/download.ts'
import type { Parent, SwitchRules } from '#federation/wire/generated/tributary.ts'
import { MAXIMUM_BLOB_BYTES } from '#federation/wire/names.ts'

import { applyRolloutRules } from './attempts.ts'
import type { Serving } from './catalogue.ts'
import { type LoadingContext, loaded, tryOutIfInterrupted, usable } from './loading.ts'
import { type ModelStore, readBounded, versionName } from './model-store.ts'
import type { OwnersWord } from './owners-word.ts'
import { type OfferedDelta, rebuild } from './rebuilding.ts'
import { ModelRefused } from './refusals.ts'
import { isGoingBack, isSignedLater, refuseStepBack } from './succession.ts'
import { mayTakeOver } from './switch-rules.ts'
import {
  type ModelIdentity,
  type ModelName,
  type VerifiedModel,
  checkManifest,
  checkModel,
} from './verify.ts'

export interface WantedModel extends ModelIdentity {
  readonly manifest: BlobReference
  /** An edge controller that also has the blobs. */
  readonly mirror?: Parent | undefined
  /** Activation rules; without them the version is activated immediately. */
  readonly rules?: SwitchRules | undefined
  /** Deltas that build the model file from a version the node may already have. */
  readonly deltas?: OfferedDelta[] | undefined
  /** Blobs to prefetch for a version that has not been rolled out to this node yet. */
  readonly upcoming?: { blobs: BlobReference[] } | undefined
}

/** The blob has not been downloaded yet. The fetcher downloads it and then requests another pass. */
export class NotFetched extends Error {
  override readonly name = 'NotFetched'
}

export interface InstallerContext extends LoadingContext {
  /** Downloads a blob, preferring the mirror, and returns the path of the verified file. */
  readonly download: (blob: BlobReference, mirror: Parent | undefined, signal: AbortSignal) => Promise<string>
}

/** A version with a verified manifest. */
interface Candidate {
  readonly manifest: ModelVersionManifest
  readonly envelope: Uint8Array
  /** Path of the downloaded model file; undefined if the version was already stored. */
  readonly arrived?: string | undefined
}

/** Resolves once the version is active, or staged and awaiting activation. */
export async function install(
  context: InstallerContext,
  { model, word }: { model: WantedModel; word: OwnersWord },
  signal: AbortSignal,
): Promise<void> {
  const { catalogue, store, firstMinutes, trials } = context
  const { manifest, envelope } = await signed(context, model, signal)
  const last = (await installedManifest(context, model)) ?? (await store.removed.lastOf(model))
  catalogue.note(model, { floorUnixMs: last ? Date.parse(last.created) : 0 })
  refuseStepBack(last, manifest)
  await applyRolloutRules(context, manifest, model.rules)
  const serving = catalogue.serving(model)
  if (await renewed(context, serving, { manifest, envelope })) return
  await firstMinutes.admit(model, manifest.model.digest)
  const arrived = await tried(context, manifest, { ...model, signal })
  const isBack = serving !== undefined && isGoingBack(serving.manifest, manifest)
  const name = versionName(manifest)
  const isTried = isBack || (model.rules?.shadowPercent ?? 0) === 0 || trials.isOver(manifest)
  if (serving && !mayTakeOver({ name, isGoingBack: isBack, isTried, rules: model.rules, word })) {
    if (arrived !== undefined) await store.prepare(manifest, envelope, arrived)
    else if (!isBack) await store.prepareAgain(manifest, envelope)
    catalogue.settle(model, manifest.version)
    return
  }
  await takeOver(context, { manifest, envelope, arrived }, signal)
}

/** Returns the active version's manifest, or else the first stored manifest that verifies. */
export async function installedManifest(
  { catalogue, store, keys }: LoadingContext,
  model: ModelName,
): Promise<ModelVersionManifest | undefined> {
  const serving = catalogue.serving(model)
  if (serving) return serving.manifest
  const { namespace, name } = model
  for (const candidate of await store.candidates(model)) {
    try {
      const { version } = candidate
      return checkManifest(await store.readManifest(candidate), { namespace, name, version }, keys)
    } catch {
      continue
    }
  }
  return undefined
}

async function signed(
  context: InstallerContext,
  model: WantedModel,
  signal: AbortSignal,
): Promise<Candidate> {
  const { store, keys } = context
  let envelope = await store.findManifest(model, model.manifest.digest)
  if (!envelope) {
    const { mirror } = model
    const file = await fetch(context, model.manifest, {
      maximumBytes: MAXIMUM_ENVELOPE_BYTES,
      mirror,
      signal,
    })
    envelope = await readBounded(file, MAXIMUM_ENVELOPE_BYTES)
  }
  return { manifest: checkManifest(envelope, model, keys), envelope }
}

/** Returns true if the manifest describes the active version. The more recently signed manifest is then kept. */
async function renewed(
  { store, catalogue }: LoadingContext,
  serving: Serving | undefined,
  { manifest, envelope }: Candidate,
): Promise<boolean> {
  const { version, model } = manifest
  if (!serving?.thread.alive || serving.manifest.version !== version) return false
  if (serving.manifest.model.digest !== model.digest || !(await store.find(manifest))) return false
  const manifestDigest = digestOf(envelope)
  if (isSignedLater(serving.manifest, manifest)) catalogue.serve({ ...serving, manifestDigest })
  else {
    await store.takeOver(manifest, envelope)
    catalogue.serve({ ...serving, manifest, manifestDigest })
  }
  return true
}

/** Downloads the model or builds it from a delta, and smoke-tests it. Returns undefined if it is already stored. */
async function tried(
  context: InstallerContext,
  manifest: ModelVersionManifest,
  { mirror, deltas = [], signal }: Pick<WantedModel, 'mirror' | 'deltas'> & { signal: AbortSignal },
): Promise<string | undefined> {
  const { store, loader } = context
  const { model } = manifest
  const stored = await store.find(manifest)
  if (stored) {
    await tryOutIfInterrupted(context, store.modelFile(stored), model, signal)
    return undefined
  }
  const fetchModel = async (blob: BlobReference): Promise<string> =>
    await fetch(context, blob, { maximumBytes: MAXIMUM_BLOB_BYTES, mirror, signal })
  const rebuilt = await rebuild(context, manifest, { deltas, fetch: fetchModel, signal })
  const file = rebuilt ?? (await fetchModel(model))
  await loader.guarded(model.digest, async () => await usable(loader.tryOut(file, model, signal)))
  return file
}

async function takeOver(context: InstallerContext, candidate: Candidate, signal: AbortSignal): Promise<void> {
  const { catalogue, store, loader, firstMinutes, log } = context
  const { manifest, envelope, arrived } = candidate
  const serving = await loader.guarded(manifest.model.digest, async () => {
    return await loaded(context, await verifiedModel(store, candidate), envelope)
  })
  const before = catalogue.serving(manifest)
  try {
    signal.throwIfAborted()
    if (arrived !== undefined) await store.prepare(manifest, envelope, arrived)
    await store.takeOver(manifest, envelope)
    const isNew = before !== undefined && !isGoingBack(before.manifest, manifest)
    serving.thread.observe(await firstMinutes.begin(manifest, manifest.model.digest, { isNew }))
  } catch (error) {
    await serving.thread.terminate()
    throw error
  }
  catalogue.serve(serving)
  const { namespace, name, version } = manifest
  log.info({ namespace, name, version, before: before?.manifest.version }, 'model version activated')
  await before?.thread.retire()
}

async function verifiedModel(store: ModelStore, { manifest, arrived }: Candidate): Promise<VerifiedModel> {
  if (arrived !== undefined) return checkModel(manifest, await readBounded(arrived, manifest.model.size))
  const found = await store.find(manifest)
  if (!found) throw new Error(`the model file of version ${manifest.version} is missing from disk`)
  try {
    return checkModel(manifest, await store.readModel(found, manifest))
  } catch (error) {
    // The next pass downloads it again.
    await store.discard(found)
    throw error
  }
}

async function fetch(
  context: InstallerContext,
  blob: BlobReference,
  { maximumBytes, mirror, signal }: { maximumBytes: number; mirror: Parent | undefined; signal: AbortSignal },
): Promise<string> {
  if (blob.size > maximumBytes) {
    const sizes = `blob ${blob.digest} has a declared size of ${blob.size} bytes, expected at most ${maximumBytes}`
    throw new ModelRefused('DownloadFailed', sizes)
  }
  try {
    return await context.download(blob, mirror, signal)
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof NotFetched) throw error
    const message = error instanceof Error ? error.message : String(error)
    const disk = error instanceof DownloadRefused && error.reason === 'DiskUnusable'
    throw new ModelRefused(disk ? 'DiskUnusable' : 'DownloadFailed', message)
  }
}
