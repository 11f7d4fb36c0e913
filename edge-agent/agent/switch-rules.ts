// When a version that was fetched and tried may take over from the one that answers.
import type { SwitchRules, SwitchWindow } from '#federation/wire/generated/tributary.ts'

import type { OwnersWord } from './owners-word.ts'

export interface Candidate {
  /** Of the version and its bytes. */
  readonly name: string
  readonly isGoingBack: boolean
  /** It has answered unseen, or need not. */
  readonly isTried: boolean
  readonly rules: Pick<SwitchRules, 'window' | 'confirm'> | undefined
  readonly word: OwnersWord
}

/** Going back waits for nothing of this. Whoever holds the node keeps what it has, also then. */
export function mayTakeOver({ name, isGoingBack, isTried, rules, word }: Candidate): boolean {
  if (word.heldSinceUnixMs !== undefined) return false
  if (isGoingBack || !rules) return true
  return isTried && isOpen(rules.window) && (!rules.confirm || word.confirmed === name)
}

function isOpen(window: SwitchWindow | undefined): boolean {
  return !window || (window.opensInSeconds <= 0 && window.lastsSeconds > 0)
}

/** The same window, so many seconds later. */
export function windowAfter({ opensInSeconds, lastsSeconds }: SwitchWindow, seconds: number): SwitchWindow {
  const open = Math.max(0, seconds - opensInSeconds)
  return {
    opensInSeconds: Math.max(0, opensInSeconds - seconds),
    lastsSeconds: Math.max(0, lastsSeconds - open),
  }
}
