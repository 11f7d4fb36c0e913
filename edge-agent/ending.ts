// Exits the process when its command finishes, a signal arrives, the parent's IPC channel closes, or the token expires
// and only a restart can renew it. A failure is written to the termination log, which appears in the pod's status.
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'

import type { Logger } from 'pino'

import { SettingsError } from './environment.ts'
import { causeWithoutData } from './train/causes.ts'

const EXIT_SETTINGS = 2
/** 128 + SIGTERM. Nonzero, so that a training pod stopped by a reboot is restarted. */
const EXIT_STOPPED = 143
/** Grace period for running work after a signal. */
const GRACE_MS = 2_000
/** Kubernetes' default terminationMessagePath. */
export const TERMINATION_LOG = '/dev/termination-log'
const MESSAGE_CHARACTERS = 1024

export class TokenExpired extends Error {
  override readonly name = 'TokenExpired'
}

class ParentEnded extends Error {
  override readonly name = 'ParentEnded'
}

/** Runs the command and exits the process: with status 0 if the command completes, nonzero otherwise. */
export async function endWith(
  command: (ending: AbortController) => Promise<unknown>,
  { log, terminationLog }: { log: Logger; terminationLog: string },
): Promise<never> {
  const ending = new AbortController()
  const { signal } = ending
  listen(ending)
  try {
    checkTerminationLog(terminationLog)
    const outcome = await Promise.race([command(ending), graceAfter(signal)])
    log.info({ outcome }, 'finished')
    process.exit(0)
  } catch (error) {
    if (signal.aborted && !(signal.reason instanceof TokenExpired)) {
      log.info({ reason: String(signal.reason) }, 'stopped')
      // process.exit() waits for busy threads, and there is no parent left to kill this process.
      if (signal.reason instanceof ParentEnded) process.kill(process.pid, 'SIGKILL')
      process.exit(EXIT_STOPPED)
    }
    const cause: unknown = signal.aborted ? signal.reason : error
    log.fatal(cause instanceof SettingsError || cause instanceof TokenExpired ? cause.message : cause)
    leaveMessage(cause, terminationLog)
    process.exit(error instanceof SettingsError ? EXIT_SETTINGS : 1)
  }
}

function listen(ending: AbortController): void {
  for (const name of ['SIGTERM', 'SIGINT'] as const) {
    process.once(name, () => {
      ending.abort(new Error(`received ${name}`))
    })
  }
  if (process.send === undefined) return
  const end = () => {
    ending.abort(new ParentEnded('the parent process exited'))
  }
  if (process.connected) process.once('disconnect', end)
  else end()
}

async function graceAfter(signal: AbortSignal): Promise<never> {
  if (!signal.aborted) await once(signal, 'abort')
  await delay(GRACE_MS)
  throw signal.reason
}

/** The kubelet creates the file at the default path; any other path is created here. */
function checkTerminationLog(path: string): void {
  if (path === TERMINATION_LOG) return
  try {
    writeFileSync(path, '')
  } catch (error) {
    const problem = error instanceof Error ? error.message : String(error)
    throw new SettingsError(`--termination-log ${path}: expected a writable file: ${problem}`)
  }
}

/** The message leaves the node. That is safe because this thread never reads the data set. */
function leaveMessage(error: unknown, path: string): void {
  try {
    writeFileSync(path, causeWithoutData(error).slice(0, MESSAGE_CHARACTERS), { flag: 'r+' })
  } catch {
    // Not running in a pod.
  }
}
