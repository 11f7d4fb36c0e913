/*
 * Participant behaviors in a chaos run. Most upload their update until it is accepted; the rest imitate restarted pods
 * and misbehaving clients.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { UploadOutcome } from '#federation/wire/upload.ts'
import type { Dice } from './dice.ts'

export const BEHAVIOURS = {
  /** Retries the upload until it gets a response. */
  plain: 34,
  /** Uploads the same update twice concurrently. */
  doubled: 13,
  /** Also uploads the same update directly to the hub, concurrently. */
  straying: 10,
  /** Uploads the same update again after the response. */
  repeating: 9,
  /** Uploads two different updates concurrently, to the same or different servers. */
  rivalling: 10,
  /** Uploads a different update after the response. */
  contradicting: 9,
  /** Aborts the upload, then reports a training failure. */
  quitting: 9,
  /** Uploads nothing and reports a training failure. */
  silent: 6,
}
export type Behaviour = keyof typeof BEHAVIOURS

export interface Means {
  /** Uploads the update as a real pod does. Resolves to undefined if aborted. */
  readonly own: (patienceMs?: number) => Promise<UploadOutcome | undefined>
  /** Starts a background upload on a separate connection. */
  readonly aside: (variant: number, to: 'parent' | 'hub') => void
  readonly dice: Dice
}

/** Performs the behavior. Returns false if the participant should report a training failure. */
export async function act(behaviour: Behaviour, { own, aside, dice }: Means): Promise<boolean> {
  const trained = async (): Promise<boolean> => (await own())?.kind !== 'refused'
  await sleep(dice.between(0, 300))
  switch (behaviour) {
    case 'plain':
      return await trained()
    case 'doubled':
      aside(0, 'parent')
      return await trained()
    case 'straying':
      aside(0, 'hub')
      return await trained()
    case 'rivalling':
      aside(1, dice.chance(0.5) ? 'hub' : 'parent')
      return await trained()
    case 'repeating': {
      const done = await trained()
      aside(0, 'parent')
      return done
    }
    case 'contradicting': {
      const done = await trained()
      aside(1, 'parent')
      return done
    }
    case 'quitting':
      return (await own(dice.integer(1, 200))) !== undefined
    case 'silent':
      return false
  }
}

/** Handles a repeated assignment (after a reconnect or failover) by uploading the same update again. */
export async function actAgain(behaviour: Behaviour, { own }: Means): Promise<boolean> {
  if (behaviour === 'quitting' || behaviour === 'silent') return false
  return (await own())?.kind !== 'refused'
}
