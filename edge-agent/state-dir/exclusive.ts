// Gives a pod exclusive use of its state directory. After a node reconnect or a forced deletion, an old pod may still
// hold the lock. The new pod then waits. On timeout, it exits with an error and is restarted.
import type { Logger } from 'pino'

import { sleep } from '#util/sleep.ts'
import { emptyDir } from './empty.ts'
import { DirectoryLock } from './lock.ts'

export interface ExclusiveDirOptions {
  readonly log: Logger
  readonly signal: AbortSignal
  /** Unix milliseconds. */
  readonly now: () => number
  readonly waitMs?: number
}

const WAIT_MS = 60_000
const POLL_MS = 500

/** Runs `work` with the directory locked. Empties the directory on success and preserves it on failure. */
export async function withExclusiveDir<Outcome>(
  folder: string,
  options: ExclusiveDirOptions,
  work: () => Promise<Outcome>,
): Promise<Outcome> {
  const lock = await acquireLock(folder, options)
  try {
    const outcome = await work()
    await emptyDir(folder)
    return outcome
  } finally {
    lock.release()
  }
}

async function acquireLock(
  folder: string,
  { log, signal, now, waitMs = WAIT_MS }: ExclusiveDirOptions,
): Promise<DirectoryLock> {
  for (let waited = 0; ; waited += POLL_MS) {
    const lock = DirectoryLock.tryAcquire(folder, now)
    if (lock) return lock
    if (waited === 0) log.warn({ folder, waitMs }, 'directory is in use by another pod; waiting')
    if (waited >= waitMs) {
      throw new Error(`${folder} is in use by another pod on this node, for more than ${waitMs / 1000} s`)
    }
    await sleep(POLL_MS, signal)
  }
}
