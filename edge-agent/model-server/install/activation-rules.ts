// Decides when a staged version may replace the active one.
import type { SwitchRules, SwitchWindow } from '#federation/wire/generated/tributary.ts'

import type { LocalOverride } from '../store/local-override.ts'

export interface Candidate {
  /** The version's name in the store. */
  readonly name: string
  readonly isGoingBack: boolean
  /** True if the shadow trial is complete or not required. */
  readonly isTried: boolean
  readonly rules: Pick<SwitchRules, 'window' | 'confirm'> | undefined
  readonly localOverride: LocalOverride
}

/** A rollback skips the trial, the window and the confirmation. A local hold blocks everything, even a rollback. */
export function canActivate({ name, isGoingBack, isTried, rules, localOverride }: Candidate): boolean {
  if (localOverride.heldSinceUnixMs !== undefined) return false
  if (isGoingBack || !rules) return true
  return isTried && isOpen(rules.window) && (!rules.confirm || localOverride.confirmed === name)
}

function isOpen(window: SwitchWindow | undefined): boolean {
  return !window || (window.opensInSeconds <= 0 && window.lastsSeconds > 0)
}

/** Returns the window as it will be `seconds` from now. */
export function advanceWindow({ opensInSeconds, lastsSeconds }: SwitchWindow, seconds: number): SwitchWindow {
  const open = Math.max(0, seconds - opensInSeconds)
  return {
    opensInSeconds: Math.max(0, opensInSeconds - seconds),
    lastsSeconds: Math.max(0, lastsSeconds - open),
  }
}
