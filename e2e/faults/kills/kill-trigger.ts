/* Triggers that kill the victim from outside. For kills at a disk operation, see testing/crash-hook.ts. */
import type { RoundOnDisk } from './round-on-disk.ts'
import type { Victim } from './victim.ts'

export interface KillTrigger {
  readonly description: string
  readonly cancel: () => void
}

const POLL_MS = 5

export function killAfterDelay({ process }: Victim, ms: number): KillTrigger {
  const timer = setTimeout(() => process.sendKill(), ms)
  return { description: `after ${ms.toFixed(0)} ms`, cancel: () => clearTimeout(timer) }
}

export function killOnFirstUpdate({ process }: Victim, round: RoundOnDisk): KillTrigger {
  const timer = setInterval(() => {
    if (round.accepted().length > 0) process.sendKill()
  }, POLL_MS)
  return { description: 'after accepting an update', cancel: () => clearInterval(timer) }
}
