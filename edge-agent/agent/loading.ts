// Loads a verified model into a thread, and maps load errors to rejection reasons.
import type { KeyObject } from 'node:crypto'

import type { Logger } from 'pino'

import { digestOf } from '#federation/wire/digest.ts'
import type { BlobReference } from '#federation/wire/download.ts'

import type { Catalogue, Serving } from './catalogue.ts'
import type { FirstMinutes } from './first-minutes.ts'
import type { ModelLoader } from './model-loader.ts'
import type { ModelStore } from './model-store.ts'
import { InferenceError } from './model-thread.ts'
import { ModelRefused, type RefusalReason } from './refusals.ts'
import type { UnseenTrials } from './unseen-trials.ts'
import type { VerifiedModel } from './verify.ts'

export interface LoadingContext {
  readonly store: ModelStore
  readonly catalogue: Catalogue
  readonly keys: readonly KeyObject[]
  readonly downloadFolder: string
  readonly loader: ModelLoader
  readonly firstMinutes: FirstMinutes
  readonly trials: UnseenTrials
  readonly log: Logger
}

export async function loaded(
  { loader }: Pick<LoadingContext, 'loader'>,
  { manifest, bytes }: VerifiedModel,
  envelope: Uint8Array,
): Promise<Serving> {
  const thread = await usable(loader.load(bytes))
  return { manifest, manifestDigest: digestOf(envelope), thread }
}

/**
 * The journal blames a model only for out-of-memory kills, because any other exit may be a restart. After an
 * interrupted load, a smoke test in a child process therefore checks whether loading crashes.
 */
export async function tryOutIfInterrupted(
  { loader }: Pick<LoadingContext, 'loader'>,
  file: string,
  model: BlobReference,
  signal = new AbortController().signal,
): Promise<void> {
  if (loader.wasInterrupted?.(model.digest)) await usable(loader.tryOut(file, model, signal))
}

/** Only a failure of the model itself maps to ModelUnusable, because the hub counts that against the version. */
export async function usable<Outcome>(loading: Promise<Outcome>): Promise<Outcome> {
  try {
    return await loading
  } catch (error) {
    if (error instanceof ModelRefused) throw error
    throw new ModelRefused(reasonOf(error), error instanceof Error ? error.message : String(error))
  }
}

function reasonOf(error: unknown): RefusalReason {
  if (!(error instanceof Error)) return 'InternalError'
  // Thrown in the smoke-test process, which only verifies the digest.
  if (error.name === 'ModelRefused') return 'DigestMismatch'
  const isSystemError = 'code' in error && /^(E[A-Z]+|ERR_WORKER_INIT_FAILED)$/.test(String(error.code))
  const isThreadGone = error instanceof InferenceError && error.kind === 'gone'
  return isSystemError || isThreadGone ? 'LoadInterrupted' : 'ModelUnusable'
}
