/*
 * Uploads updates with the training pod's real client, recording each in the ledger before the first byte is sent and
 * again with its outcome. A participant may have concurrent uploads, as when a pod restarts while its old connection is
 * still open.
 */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { BackoffOptions } from '#federation/wire/backoff.ts'
import { digestOf } from '#federation/wire/digest.ts'
import type { Sender } from '#federation/wire/http.ts'
import { uploadUpdate, type Update, type UploadOutcome } from '#federation/wire/upload.ts'
import type { Dice } from './dice.ts'
import type { Ledger } from './ledger.ts'
import { bytesOf, vectorOf, type Shape } from './vectors.ts'

/** A round from the participants' point of view. */
export interface RoundAtEdge {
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
  /** 0 is the participant's real update. Other values give different bytes for the same round and participant. */
  readonly variant: number
  readonly to: Parent
  /** Aborts the upload. */
  readonly signal: AbortSignal
  readonly dice: Dice
  /** Retry backoff; defaults to CHAOS_BACKOFF. */
  readonly backoff?: BackoffOptions
}

/** Weights for uploading in one chunk or in three. Three chunks exercise resumed uploads. */
const PIECES = { one: 2, three: 1 }
export const STORM_BACKOFF = { initialMs: 20, maximumMs: 2_000 }
/** Abandons a stalled connection before a long hold ends, but tolerates a machine that is merely busy. */
const PACE = { windowMs: 1_000, minimumBytes: 1 }

/** Returns the upload's outcome, or undefined if it was aborted first. */
export async function deliver(at: RoundAtEdge, delivery: Delivery): Promise<UploadOutcome | undefined> {
  const { participant, to, signal, dice, backoff = STORM_BACKOFF } = delivery
  const update = await prepare(at, delivery)
  const chunkBytes = dice.pick(PIECES) === 'one' ? update.size : Math.ceil(update.size / 3)
  at.ledger.sent(participant, update.digest)
  try {
    const outcome = await uploadUpdate(update, {
      ...{ http: to.http, signal, random: dice.uniform, backoff, pace: PACE, chunkBytes },
    })
    at.ledger.answered(participant, update.digest, { outcome, by: to.answeredBy })
    return outcome
  } catch (error) {
    if (signal.aborted) return undefined
    throw error
  }
}

async function prepare(at: RoundAtEdge, { participant, variant, dice }: Delivery): Promise<Update> {
  const { seed, campaign, round, shape, parameters } = at
  const bytes = bytesOf(vectorOf({ seed, round, participant, variant }, shape))
  const path = join(at.folder, `${round}-${participant}-${variant}`)
  await writeFile(path, bytes)
  const key = { campaign, round, participant: at.nameOf(participant) }
  const facts = { samples: 1, steps: 1, loss: 0.5, parameters, neverSent: dice.chance(0.5) }
  return { ...key, ...facts, path, size: bytes.byteLength, digest: digestOf(bytes) }
}
