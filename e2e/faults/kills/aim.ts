/* Triggers that kill the victim from outside. For kills at a disk operation, see testing/crash-hook.ts. */
import type { RoundOnDisk } from './round-on-disk.ts'
import type { Victim } from './victim.ts'

export interface Aim {
  /** Human-readable description of when the kill happens. */
  readonly words: string
  readonly cancel: () => void
}

/** Interval for polling the disk. */
const LOOK_MS = 5

export function afterTime({ process }: Victim, ms: number): Aim {
  const timer = setTimeout(() => process.strike(), ms)
  return { words: `after ${ms.toFixed(0)} ms`, cancel: () => clearTimeout(timer) }
}

/** Kills the victim as soon as it has accepted an update in this round. */
export function onceAccepted({ process }: Victim, round: RoundOnDisk): Aim {
  const timer = setInterval(() => {
    if (round.accepted().length > 0) process.strike()
  }, LOOK_MS)
  return { words: 'after accepting an update', cancel: () => clearInterval(timer) }
}
