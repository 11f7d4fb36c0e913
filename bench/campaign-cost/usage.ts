// Measures what a command uses, with all the processes that it starts.
import { z } from 'zod'

import { run } from '#build/common/run.ts'

import { listDescendants } from '../processes.ts'

const TIMEOUT_MS = 20 * 60_000
/** Node.js alone takes longer than this to start, so no process is missed. */
const POLL_MS = 10

/** `seconds` is user and system time. `megabytes` is the peak resident memory of the largest process. */
const Usage = z.object({ seconds: z.number(), megabytes: z.number() })
export type Usage = z.infer<typeof Usage>

export async function measureUsage(python: string, command: readonly string[]): Promise<Usage> {
  const script = new URL('measure.py', import.meta.url).pathname
  return Usage.parse(JSON.parse(await run(python, [script, ...command], { timeoutMs: TIMEOUT_MS })))
}

/** Polling slows the command down, so this run is not timed. The caller must have no other children. */
export async function countProcesses([program = '', ...args]: readonly string[]): Promise<number> {
  const seen = new Set<number>()
  using _poll = setInterval(() => {
    for (const pid of listDescendants(process.pid)) seen.add(pid)
  }, POLL_MS)
  await run(program, args, { timeoutMs: TIMEOUT_MS })
  return seen.size
}
