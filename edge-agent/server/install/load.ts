// Loads a verified model into a thread, and maps load errors to rejection reasons.
import type { KeyObject } from 'node:crypto'

import type { Logger } from 'pino'

import { computeDigest } from '#lib/digest.ts'
import { getErrorMessage } from '#lib/errors.ts'
import type { BlobReference } from '#federation/wire/blob-files.ts'

import type { Catalog, ActiveModel } from './catalog.ts'
import type { CrashLoopGuard } from './crash-loop-guard.ts'
import type { ModelLoader } from '../runtime/loader.ts'
import type { ModelStore } from '../store/store.ts'
import { InferenceError } from '../runtime/model-thread.ts'
import { ModelRejectedError, type RejectionReason } from '../store/rejections.ts'
import type { ShadowTrials } from './shadow-trials.ts'
import type { VerifiedModel } from '../store/verify.ts'

export interface LoadingContext {
  readonly store: ModelStore
  readonly catalog: Catalog
  readonly keys: readonly KeyObject[]
  readonly downloadFolder: string
  readonly loader: ModelLoader
  readonly crashGuard: CrashLoopGuard
  readonly trials: ShadowTrials
  readonly log: Logger
}

export async function loadModel(
  { loader }: Pick<LoadingContext, 'loader'>,
  { manifest, bytes }: VerifiedModel,
  envelope: Uint8Array,
): Promise<ActiveModel> {
  const thread = await mapLoadErrors(loader.load(bytes))
  return { manifest, manifestDigest: computeDigest(envelope), thread }
}

/** Repeats the smoke test if the last load was interrupted, because the crash journal records only OOM kills. */
export async function smokeTestIfInterrupted(
  { loader }: Pick<LoadingContext, 'loader'>,
  file: string,
  model: BlobReference,
  signal = new AbortController().signal,
): Promise<void> {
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
