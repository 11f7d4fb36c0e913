// Decides when a staged version may replace the active one.
import type { SwitchRules, SwitchWindow } from '#federation/wire/generated/tributary.ts'

import type { OwnersWord } from './owners-word.ts'

export interface Candidate {
  /** The version's name in the store. */
  readonly name: string
  readonly isGoingBack: boolean
  /** True if the shadow trial is complete or not required. */
  readonly isTried: boolean
  readonly rules: Pick<SwitchRules, 'window' | 'confirm'> | undefined
  readonly word: OwnersWord
}

/** A rollback skips the trial, the window and the confirmation. A local hold blocks everything, even a rollback. */
export function mayTakeOver({ name, isGoingBack, isTried, rules, word }: Candidate): boolean {
  if (word.heldSinceUnixMs !== undefined) return false
  if (isGoingBack || !rules) return true
  return isTried && isOpen(rules.window) && (!rules.confirm || word.confirmed === name)
}

function isOpen(window: SwitchWindow | undefined): boolean {
  return !window || (window.opensInSeconds <= 0 && window.lastsSeconds > 0)
}

/** Returns the window as seen `seconds` later. */
export function windowAfter({ opensInSeconds, lastsSeconds }: SwitchWindow, seconds: number): SwitchWindow {
  const open = Math.max(0, seconds - opensInSeconds)
  return {
    opensInSeconds: Math.max(0, opensInSeconds - seconds),
    lastsSeconds: Math.max(0, lastsSeconds - open),
  }
}
