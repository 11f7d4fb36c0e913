// What the serving process needs to load models, and the step from verified bytes to a version that can answer.
import type { KeyObject } from 'node:crypto'

import type { Logger } from 'pino'

import { digestOf } from '#federation/wire/digest.ts'

import type { Catalogue, Serving } from './catalogue.ts'
import type { FirstMinutes } from './first-minutes.ts'
import type { ModelLoader } from './model-loader.ts'
import type { ModelStore } from './model-store.ts'
import { ModelRefused } from './refusals.ts'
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

export async function usable<Outcome>(loading: Promise<Outcome>): Promise<Outcome> {
  try {
    return await loading
  } catch (error) {
    if (error instanceof ModelRefused) throw error
    throw new ModelRefused('ModelUnusable', error instanceof Error ? error.message : String(error))
  }
}
