// Installs one version: fetch, verify, smoke-test, load, persist, activate. Nothing is loaded before it is verified,
// and nothing serves before it is on disk. Steps that are already done are skipped.
import { MAX_ENVELOPE_BYTES } from '#federation/artifact/dsse.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { isWeightsOnly } from '#federation/artifact/model-format.ts'
import { computeDigest } from '#util/digest.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readFileBounded } from '#util/files/bounded.ts'
import type { Parent, SwitchRules } from '#federation/wire/generated/tributary.ts'
import { MAX_BLOB_BYTES } from '#federation/wire/protocol.ts'
import { type BlobReference, DownloadError } from '#federation/wire/blob-files.ts'

import { applyRolloutRules } from './rollout-rules.ts'
import type { ActiveModel } from './catalog.ts'
import { type LoadingContext, loadModel, smokeTestIfInterrupted, mapLoadErrors } from './load.ts'
import { type ModelStore, versionName } from '../store/store.ts'
import type { DatedModel } from '../store/creation-times.ts'
import type { LocalOverride } from '../store/local-override.ts'
import { type OfferedDelta, buildFromDelta } from './delta-update.ts'
import { ModelRejectedError } from '../store/rejections.ts'
import { isEarlierVersion, isSignedLater, assertNoDowngrade } from '../store/downgrade-check.ts'
import { canActivate } from './activation-rules.ts'
import { findUntrainedParts } from './untrained.ts'
import { checkStoredManifest } from './version-guard.ts'
import {
  type ModelIdentity,
  type ModelName,
  type VerifiedModel,
  checkManifest,
  checkModel,
  checkWeights,
} from '../store/verify.ts'

export interface InstallTarget extends ModelIdentity, DatedModel {
  readonly manifest: BlobReference
  /** An edge controller that also has the blobs. */
  readonly mirror?: Parent | undefined
  /** Activation rules. If they are absent, the version is activated immediately. */
  readonly rules?: SwitchRules | undefined
  /** Deltas that build the model file from a version the node may already have. */
  readonly deltas?: OfferedDelta[] | undefined
  /** Blobs to prefetch for a version that has not been rolled out to this node yet. */
  readonly upcoming?: { blobs: BlobReference[] } | undefined
  /** Threads on which a prediction is computed. If absent, 1. */
  readonly threads?: number | undefined
  /** If absent, a day. */
  readonly driftPeriodSeconds?: number | undefined
  /** See NodeConversions in the protocol. */
  readonly conversions?: string | undefined
  /** Skips the downgrade check, for a caller that rejects replays itself. The fetcher cannot set it. */
  readonly mayDowngrade?: boolean
}

/** The blob has not been downloaded yet. The fetcher downloads it and then syncs again. */
export class BlobPendingError extends Error {
  override readonly name = 'BlobPendingError'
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
  readonly downloadedPath?: string | undefined
}

/** Resolves once the version is active, or staged and awaiting activation. */
export async function installVersion(
  context: InstallerContext,
  { model, localOverride }: { model: InstallTarget; localOverride: LocalOverride },
  signal: AbortSignal,
): Promise<void> {
  const { catalog, store, crashGuard, trials } = context
  const { manifest, envelope } = await fetchVerifiedManifest(context, model, signal)
  const installed = await findInstalledManifest(context, model)
  const last = installed ?? (await store.removed.findLast(model))
  catalog.updateDetails(model, { floorUnixMs: last ? Date.parse(last.created) : 0 })
  if (!model.mayDowngrade) assertNoDowngrade(last, manifest)
  await applyRolloutRules(context, manifest, model.rules)
  if (await refreshManifestIfLoaded(context, catalog.serving(model), { manifest, envelope })) return
  const serving = catalog.trusted(model)
  await crashGuard.assertAllowed(model, manifest.model.digest)
  const downloadedPath = await fetchAndSmokeTest(context, manifest, { ...model, signal })
  const isRollback = serving !== undefined && isEarlierVersion(serving.manifest, manifest)
  const name = versionName(manifest)
  const isTried = isRollback || !needsTrial(model, manifest, serving) || trials.isOver(manifest)
  const candidate = { name, isGoingBack: isRollback, isTried, rules: model.rules, localOverride }
  if (mustWait(context, { manifest, installed }, candidate)) {
    if (downloadedPath !== undefined) await store.stage(manifest, envelope, downloadedPath)
    else if (!isRollback) await store.restage(manifest, envelope)
    catalog.clearFailure(model, manifest.version)
    return
  }
  await activate(context, { manifest, envelope, downloadedPath }, signal)
}

function mustWait(
  { catalog, guard }: LoadingContext,
  { manifest, installed }: { manifest: ModelVersionManifest; installed: ModelVersionManifest | undefined },
  candidate: Parameters<typeof canActivate>[0],
): boolean {
  const isHeld = installed !== undefined && guard?.holds(installed, manifest) === true
  const { heldSinceUnixMs = isHeld ? Date.parse(manifest.created) : 0 } = candidate.localOverride
  catalog.updateDetails(manifest, { heldSinceUnixMs })
  return isHeld || (catalog.trusted(manifest) !== undefined && !canActivate(candidate))
}

/** A shadow trial compares predictions, so both versions must have a graph, and the active one must answer. */
function needsTrial(
  { rules }: InstallTarget,
  next: ModelVersionManifest,
  serving: ActiveModel | undefined,
): boolean {
  if (serving && findUntrainedParts(serving)) return false
  return (rules?.shadowPercent ?? 0) > 0 && ![next, serving?.manifest].some((each) => isWeightsOnly(each))
}

/** Returns the active version's manifest, or else the first stored manifest that passes verification. */
export async function findInstalledManifest(
  context: LoadingContext,
  model: ModelName,
): Promise<ModelVersionManifest | undefined> {
  const { catalog, store } = context
  const serving = catalog.trusted(model)
  if (serving) return serving.manifest
  const { namespace, name } = model
  for (const candidate of await store.candidates(model)) {
    try {
      const { version } = candidate
      return checkStoredManifest(await store.readManifest(candidate), { namespace, name, version }, context)
    } catch {
      continue
    }
  }
  return undefined
}

async function fetchVerifiedManifest(
  context: InstallerContext,
  model: InstallTarget,
  signal: AbortSignal,
): Promise<Candidate> {
  const { store, keys } = context
  let envelope = await store.findManifest(model, model.manifest.digest)
  if (!envelope) {
    const { mirror } = model
    const file = await fetchBlob(context, model.manifest, {
      maximumBytes: MAX_ENVELOPE_BYTES,
      mirror,
      signal,
    })
    envelope = await readFileBounded(file, MAX_ENVELOPE_BYTES)
  }
  return { manifest: checkManifest(envelope, model, keys), envelope }
}

/** Returns true if this version is already active. In that case, keeps the more recently signed manifest. */
async function refreshManifestIfLoaded(
  { store, catalog }: LoadingContext,
  serving: ActiveModel | undefined,
  { manifest, envelope }: Candidate,
): Promise<boolean> {
  const { version, model } = manifest
  if (!serving?.thread.alive || serving.manifest.version !== version) return false
  if (serving.manifest.model.digest !== model.digest || !(await store.find(manifest))) return false
  const manifestDigest = computeDigest(envelope)
  if (isSignedLater(serving.manifest, manifest) && catalog.trusted(manifest))
    catalog.activate({ ...serving, manifestDigest })
  else {
    await store.activate(manifest, envelope)
    catalog.activate({ ...serving, manifest, envelope, manifestDigest })
  }
  return true
}

/** Downloads or rebuilds the model file and smoke-tests it. Returns undefined for an already stored version. */
async function fetchAndSmokeTest(
  context: InstallerContext,
  manifest: ModelVersionManifest,
  { mirror, deltas = [], signal }: Pick<InstallTarget, 'mirror' | 'deltas'> & { signal: AbortSignal },
): Promise<string | undefined> {
  const { store, loader } = context
  const { model } = manifest
  const stored = await store.find(manifest)
  if (stored) {
    await smokeTestIfInterrupted(context, store.modelFile(stored, manifest), manifest, signal)
    return undefined
  }
  const fetchModel = async (blob: BlobReference): Promise<string> =>
    await fetchBlob(context, blob, { maximumBytes: MAX_BLOB_BYTES, mirror, signal })
  const rebuilt = await buildFromDelta(context, manifest, { deltas, fetch: fetchModel, signal })
  const file = rebuilt ?? (await fetchModel(model))
  const smokeTest = async () => await mapLoadErrors(loader.smokeTest(file, model, signal))
  await (isWeightsOnly(manifest) ? checkWeights(manifest, file) : loader.runGuarded(model.digest, smokeTest))
  return file
}

async function activate(context: InstallerContext, candidate: Candidate, signal: AbortSignal): Promise<void> {
  const { catalog, store, crashGuard, log } = context
  const { manifest, envelope, downloadedPath } = candidate
  const serving = await loadCandidate(context, candidate)
  const before = catalog.serving(manifest)
  try {
    signal.throwIfAborted()
    if (downloadedPath !== undefined) await store.stage(manifest, envelope, downloadedPath)
    await store.activate(manifest, envelope)
    const isNew = before !== undefined && !isEarlierVersion(before.manifest, manifest)
    serving.thread.observe(await crashGuard.begin(manifest, manifest.model.digest, { isNew }))
  } catch (error) {
    await serving.thread.terminate()
    throw error
  }
  catalog.activate(serving)
  const { namespace, name, version } = manifest
  log.info({ namespace, name, version, before: before?.manifest.version }, 'model version activated')
  const [previousInputs, inputs] = [before ?? serving, serving].map(formatInputs)
  if (inputs !== previousInputs)
    log.warn(
      { namespace, name, version, inputs, previousInputs },
      "the version's inputs differ from the previous one's",
    )
  await before?.thread.retire()
}

function formatInputs({ thread }: ActiveModel): string {
  return thread.description.inputs
    .map(({ name, type, shape }) => `${name}: ${type} [${shape.join(', ')}]`)
    .join('; ')
}

async function loadCandidate(context: InstallerContext, candidate: Candidate): Promise<ActiveModel> {
  const { store } = context
  const { manifest, envelope, downloadedPath } = candidate
  const stored = await store.find(manifest)
  const modelFile = downloadedPath ?? (stored ? store.modelFile(stored, manifest) : '')
  const read = async () => await readVerifiedModel(store, candidate)
  try {
    return await loadModel(context, { manifest, envelope, modelFile, read })
  } catch (error) {
    // The next sync downloads the file again.
    if (stored && isWeightsOnly(manifest)) await store.discard(stored)
    throw error
  }
}

async function readVerifiedModel(
  store: ModelStore,
  { manifest, downloadedPath }: Candidate,
): Promise<VerifiedModel> {
  if (downloadedPath !== undefined)
    return checkModel(manifest, await readFileBounded(downloadedPath, manifest.model.size))
  const found = await store.find(manifest)
  if (!found) throw new Error(`the model file of version ${manifest.version} is missing from disk`)
  try {
    return checkModel(manifest, await store.readModel(found, manifest))
  } catch (error) {
    // The next sync downloads the file again.
    await store.discard(found)
    throw error
  }
}

async function fetchBlob(
  context: InstallerContext,
  blob: BlobReference,
  { maximumBytes, mirror, signal }: { maximumBytes: number; mirror: Parent | undefined; signal: AbortSignal },
): Promise<string> {
  if (blob.size > maximumBytes) {
    const sizes = `blob ${blob.digest} has a declared size of ${blob.size} bytes, expected at most ${maximumBytes}`
    throw new ModelRejectedError('DownloadFailed', sizes)
  }
  try {
    return await context.download(blob, mirror, signal)
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof BlobPendingError) throw error
    const message = getErrorMessage(error)
    const isDiskError = error instanceof DownloadError && error.reason === 'DiskUnusable'
    throw new ModelRejectedError(isDiskError ? 'DiskUnusable' : 'DownloadFailed', message)
  }
}
