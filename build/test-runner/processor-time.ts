// Reads processor time, user plus system, from /proc. See proc_pid_stat(5) and proc_stat(5).
import { readFileSync } from 'node:fs'

/** USER_HZ, which is 100 on x64 and ARM64. */
const TICKS_PER_SECOND = 100

interface ProcessSeconds {
  readonly own: number
  /** Includes every descendant that has exited and whose parent waited for it. */
  readonly children: number
}

export function readProcessSeconds(pid: number): ProcessSeconds {
  return parseProcessStat(readFileSync(`/proc/${pid}/stat`, 'utf8'))
}

export function parseProcessStat(stat: string): ProcessSeconds & { readonly parent: number } {
  // The program's name may contain spaces, so fields are counted from its closing parenthesis.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return {
    parent: Number(fields[1]),
    own: toSeconds(fields.slice(11, 13)),
    children: toSeconds(fields.slice(13, 15)),
  }
}

/** Returns the time that all processors were busy since the machine started. */
export function readMachineSeconds(): number {
  const [, user, nice, system, , , interrupts, softInterrupts] = readFileSync('/proc/stat', 'utf8').split(
    / +/,
  )
  return toSeconds([user, nice, system, interrupts, softInterrupts])
}

function toSeconds(ticks: readonly (string | undefined)[]): number {
  return ticks.reduce((total, each) => total + Number(each), 0) / TICKS_PER_SECOND
}
