/*
 * Uploads updates with the real client. Records each upload in the ledger before it starts, and adds the outcome later.
 * A participant's uploads may overlap, as they do when a pod restarts with a connection still open.
 */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { BackoffOptions } from '#util/backoff.ts'
import { computeDigest } from '#util/digest.ts'
import type { Sender } from '#federation/wire/transfer/http.ts'
import { uploadUpdate, type Update, type UploadOutcome } from '#federation/wire/transfer/upload.ts'
import type { Rng } from './rng.ts'
import type { Ledger } from './ledger.ts'
import { toBytes, buildVector, type Shape } from './vectors.ts'

export interface RoundContext {
  readonly seed: string
  readonly campaign: string
  readonly round: number
  readonly shape: Shape
  /** Digest of the parameters that training starts from. */
  readonly parameters: string
  /** Directory for update files before they are uploaded. */
  readonly folder: string
  readonly ledger: Ledger
  readonly nameOf: (participant: number) => string
}

/** The target of an upload. */
export interface Parent {
  readonly http: Sender
  /** Name of the hub or edge controller that sent the last response. */
  readonly answeredBy: string
}

export interface Delivery {
  readonly participant: number
  /** Variant 0 is the participant's real update. Every other variant has different contents. */
  readonly variant: number
  readonly to: Parent
  /** Aborts the upload. */
  readonly signal: AbortSignal
  readonly rng: Rng
  /** Defaults to CHAOS_BACKOFF. */
  readonly backoff?: BackoffOptions
}

/** Relative odds of uploading in one chunk or in three. Three chunks exercise resumed uploads. */
const CHUNK_WEIGHTS = { one: 2, three: 1 }
export const CHAOS_BACKOFF = { initialMs: 20, maximumMs: 2_000 }
/** Abandons a connection during the longest injected stall, but tolerates the delays of a busy machine. */
const PACE = { windowMs: 1_000, minimumBytes: 1 }

/** Returns the upload's outcome, or undefined if it was aborted first. */
export async function deliver(context: RoundContext, delivery: Delivery): Promise<UploadOutcome | undefined> {
  const { participant, to, signal, rng, backoff = CHAOS_BACKOFF } = delivery
  const update = await writeUpdate(context, delivery)
  const chunkBytes = rng.pick(CHUNK_WEIGHTS) === 'one' ? update.size : Math.ceil(update.size / 3)
  context.ledger.sent(participant, update.digest)
  try {
    const outcome = await uploadUpdate(update, {
      http: to.http,
      signal,
      random: rng.uniform,
      backoff,
      pace: PACE,
      chunkBytes,
    })
    context.ledger.recordResponse(participant, update.digest, { outcome, by: to.answeredBy })
    return outcome
  } catch (error) {
    if (signal.aborted) return undefined
    throw error
  }
}

async function writeUpdate(context: RoundContext, { participant, variant, rng }: Delivery): Promise<Update> {
  const { seed, campaign, round, shape, parameters } = context
  const bytes = toBytes(buildVector({ seed, round, participant, variant }, shape))
  const path = join(context.folder, `${round}-${participant}-${variant}`)
  await writeFile(path, bytes)
  const key = { campaign, round, participant: context.nameOf(participant) }
  const facts = { samples: 1, steps: 1, loss: 0.5, parameters, neverSent: rng.chance(0.5) }
  return { ...key, ...facts, path, size: bytes.byteLength, digest: computeDigest(bytes) }
}
