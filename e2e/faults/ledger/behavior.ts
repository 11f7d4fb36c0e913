/* Participant behaviors in a chaos run, with their weights. Some imitate restarted pods or misbehaving clients. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { UploadOutcome } from '#federation/wire/transfer/upload.ts'
import type { Rng } from './rng.ts'

export const BEHAVIORS = {
  /** Retries the upload until it gets a response. */
  plain: 34,
  /** Uploads the same update twice concurrently. */
  doubled: 13,
  /** Also uploads the same update directly to the hub, concurrently. */
  straying: 10,
  /** Uploads the same update again after the response. */
  repeating: 9,
  /** Uploads two different updates concurrently. They may go to different servers. */
  rivalling: 10,
  /** Uploads a different update after the response. */
  contradicting: 9,
  /** Aborts the upload, then reports a training failure. */
  quitting: 9,
  /** Uploads nothing and reports a training failure. */
  silent: 6,
}
export type Behavior = keyof typeof BEHAVIORS

export interface BehaviorContext {
  /** Uploads the update as a real pod does. Resolves to undefined if aborted. */
  readonly own: (timeoutMs?: number) => Promise<UploadOutcome | undefined>
  /** Starts a background upload on a separate connection. */
  readonly aside: (variant: number, to: 'parent' | 'hub') => void
  readonly rng: Rng
}

/** Returns false if the participant should report a training failure. */
export async function runBehavior(
  behavior: Behavior,
  { own, aside, rng }: BehaviorContext,
): Promise<boolean> {
  const tryUpload = async (): Promise<boolean> => (await own())?.kind !== 'refused'
  await sleep(rng.between(0, 300))
  switch (behavior) {
    case 'plain':
      return await tryUpload()
    case 'doubled':
      aside(0, 'parent')
      return await tryUpload()
    case 'straying':
      aside(0, 'hub')
      return await tryUpload()
    case 'rivalling':
      aside(1, rng.chance(0.5) ? 'hub' : 'parent')
      return await tryUpload()
    case 'repeating': {
      const done = await tryUpload()
      aside(0, 'parent')
      return done
    }
    case 'contradicting': {
      const done = await tryUpload()
      aside(1, 'parent')
      return done
    }
    case 'quitting':
      return (await own(rng.integer(1, 200))) !== undefined
    case 'silent':
      return false
  }
}

/** Handles a repeated assignment (after a reconnect or failover) by uploading the same update again. */
export async function rerunBehavior(behavior: Behavior, { own }: BehaviorContext): Promise<boolean> {
  if (behavior === 'quitting' || behavior === 'silent') return false
  return (await own())?.kind !== 'refused'
}
