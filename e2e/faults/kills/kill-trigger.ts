/* Triggers that kill the victim from outside. For kills at a disk operation, see testing/crash-hook.ts. */
import type { RoundOnDisk } from './round-on-disk.ts'
import type { Victim } from './victim.ts'

export interface KillTrigger {
  /** Human-readable description of when the kill happens. */
  readonly description: string
  readonly cancel: () => void
}

/** Interval for polling the disk. */
const POLL_MS = 5

export function killAfterDelay({ process }: Victim, ms: number): KillTrigger {
  const timer = setTimeout(() => process.sendKill(), ms)
  return { description: `after ${ms.toFixed(0)} ms`, cancel: () => clearTimeout(timer) }
}

/** Kills the victim as soon as it has accepted an update in this round. */
export function killOnFirstUpdate({ process }: Victim, round: RoundOnDisk): KillTrigger {
  const timer = setInterval(() => {
    if (round.accepted().length > 0) process.sendKill()
  }, POLL_MS)
  return { description: 'after accepting an update', cancel: () => clearInterval(timer) }
}
