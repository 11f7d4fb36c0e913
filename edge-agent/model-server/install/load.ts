// Loads a verified model into a thread, and maps load errors to rejection reasons.
import type { Logger } from 'pino'

import { computeDigest } from '#util/digest.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { isWeightsOnly } from '#federation/artifact/model-format.ts'

import type { Catalog, ActiveModel } from './catalog.ts'
import type { CrashLoopGuard } from './crash-loop-guard.ts'
import type { PersonalModels } from '../personal/personal-models.ts'
import type { ModelLoader } from '../runtime/loader.ts'
import type { ModelStore } from '../store/store.ts'
import { InferenceError } from '../runtime/model-thread.ts'
import { NO_RUNTIME } from '../runtime/no-runtime.ts'
import { ModelRejectedError, type RejectionReason } from '../store/rejections.ts'
import { readThreads } from '../store/serving-settings.ts'
import type { ShadowTrials } from './shadow-trials.ts'
import type { VersionGuard } from './version-guard.ts'
import { checkWeights, type TrustedKeys, type VerifiedModel } from '../store/verify.ts'

export interface LoadingContext {
  readonly store: ModelStore
  readonly catalog: Catalog
  readonly keys: TrustedKeys
  readonly downloadFolder: string
  readonly loader: ModelLoader
  readonly crashGuard: CrashLoopGuard
  readonly trials: ShadowTrials
  /** If absent, only global models are served. */
  readonly personal?: PersonalModels | undefined
  readonly guard?: VersionGuard | undefined
  readonly log: Logger
}

export interface VersionFiles {
  readonly manifest: ModelVersionManifest
  readonly envelope: Uint8Array
  readonly modelFile: string
  /** Reads and verifies `modelFile`. */
  readonly read: () => Promise<VerifiedModel>
}

/**
 * Loads the node's personalized model if it has one, so that the global model never serves in between. A safetensors
 * version is only verified.
 */
export async function loadModel(
  context: Pick<LoadingContext, 'loader' | 'personal' | 'store'>,
  { manifest, envelope, modelFile, read }: VersionFiles,
): Promise<ActiveModel> {
  const { loader } = context
  const manifestDigest = computeDigest(envelope)
  if (isWeightsOnly(manifest)) {
    await checkWeights(manifest, modelFile)
    return { manifest, envelope, manifestDigest, thread: NO_RUNTIME }
  }
  const threads = await readThreads(context.store, manifest)
  const loadGlobal = async () => await mapLoadErrors(loader.load((await read()).bytes, threads))
  const { thread, personal } = (await context.personal?.load(manifest, modelFile, { threads })) ?? {}
  return {
    manifest,
    envelope,
    manifestDigest,
    thread: thread ?? (await loader.runGuarded(manifest.model.digest, loadGlobal)),
    personal,
  }
}

/** Repeats the smoke test if the last load was interrupted, because the crash journal records only OOM kills. */
export async function smokeTestIfInterrupted(
  { loader }: Pick<LoadingContext, 'loader'>,
  file: string,
  manifest: ModelVersionManifest,
  signal = new AbortController().signal,
): Promise<void> {
  const { model } = manifest
  if (isWeightsOnly(manifest)) return
  if (loader.wasInterrupted?.(model.digest)) await mapLoadErrors(loader.smokeTest(file, model, signal))
}

/** Reports ModelUnusable only if the model itself failed, because the hub then blames the version. */
export async function mapLoadErrors<Outcome>(loading: Promise<Outcome>): Promise<Outcome> {
  try {
    return await loading
  } catch (error) {
    if (error instanceof ModelRejectedError) throw error
    throw new ModelRejectedError(classifyLoadError(error), getErrorMessage(error))
  }
}

function classifyLoadError(error: unknown): RejectionReason {
  if (!(error instanceof Error)) return 'InternalError'
  // The smoke-test process throws this error only when the digest check fails.
  if (error.name === 'ModelRefused') return 'DigestMismatch'
  const isSystemError = 'code' in error && /^(E[A-Z]+|ERR_WORKER_INIT_FAILED)$/.test(String(error.code))
  const isThreadGone = error instanceof InferenceError && error.kind === 'gone'
  return isSystemError || isThreadGone ? 'LoadInterrupted' : 'ModelUnusable'
}
