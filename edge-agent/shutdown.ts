// Exits the process when its command finishes, a signal arrives, the parent's IPC channel closes or the token expires.
// On failure, writes the error to the termination log, which appears in the pod's status.
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'

import type { Logger } from 'pino'

import { EXIT_REPLACE_POD } from '#federation/wire/protocol.ts'
import { describeDataFreeError } from '#util/redact-errors.ts'
import { getErrorMessage } from '#util/errors.ts'
import { SettingsError } from './settings-error.ts'
import { UnpreparedDirError } from './state-dir/deleted-dir.ts'

const EXIT_SETTINGS = 2
/** 128 + SIGTERM. Nonzero, so that a training pod stopped by a reboot is restarted. */
const EXIT_STOPPED = 143
/** Grace period for running work after a signal. */
const GRACE_MS = 2_000
/** With `agent.surge`, an agent drains for up to 25 s. Its pod's grace period is 30 s. */
export const SURGE_GRACE_MS = 28_000
/** Kubernetes' default terminationMessagePath. */
export const TERMINATION_LOG = '/dev/termination-log'
const MAX_MESSAGE_LENGTH = 1024

export class TokenExpiredError extends Error {
  override readonly name = 'TokenExpiredError'
}

class ParentExitedError extends Error {
  override readonly name = 'ParentExitedError'
}

/** Runs the command and exits the process: with status 0 if the command completes, nonzero otherwise. */
export async function runAndExit(
  command: (shutdown: AbortController) => Promise<unknown>,
  {
    log,
    terminationLog,
    graceMs = GRACE_MS,
  }: { log: Logger; terminationLog: string; graceMs?: number | undefined },
): Promise<never> {
  const shutdown = new AbortController()
  const { signal } = shutdown
  watchShutdownTriggers(shutdown)
  try {
    checkTerminationLog(terminationLog)
    const outcome = await Promise.race([command(shutdown), rejectAfterGracePeriod(signal, graceMs)])
    log.info({ outcome }, 'finished')
    process.exit(0)
  } catch (error) {
    if (signal.aborted && !(signal.reason instanceof TokenExpiredError)) {
      log.info({ reason: String(signal.reason) }, 'stopped')
      // Kill this process, because process.exit() would wait for busy threads and the parent is gone.
      if (signal.reason instanceof ParentExitedError) process.kill(process.pid, 'SIGKILL')
      process.exit(EXIT_STOPPED)
    }
    const cause: unknown = signal.aborted ? signal.reason : error
    log.fatal(cause instanceof SettingsError || cause instanceof TokenExpiredError ? cause.message : cause)
    writeTerminationMessage(cause, terminationLog)
    process.exit(getExitCode(error))
  }
}

function getExitCode(error: unknown): number {
  if (error instanceof UnpreparedDirError) return EXIT_REPLACE_POD
  return error instanceof SettingsError ? EXIT_SETTINGS : 1
}

function watchShutdownTriggers(shutdown: AbortController): void {
  for (const name of ['SIGTERM', 'SIGINT'] as const) {
    process.once(name, () => {
      shutdown.abort(new Error(`received ${name}`))
    })
  }
  if (process.send === undefined) return
  const end = () => {
    shutdown.abort(new ParentExitedError('the parent process exited'))
  }
  if (process.connected) process.once('disconnect', end)
  else end()
}

async function rejectAfterGracePeriod(signal: AbortSignal, graceMs: number): Promise<never> {
  if (!signal.aborted) await once(signal, 'abort')
  await delay(graceMs)
  throw signal.reason
}

/** The kubelet creates the file at the default path; any other path is created here. */
function checkTerminationLog(path: string): void {
  if (path === TERMINATION_LOG) return
  try {
    writeFileSync(path, '')
  } catch (error) {
    throw new SettingsError(`--termination-log ${path}: expected a writable file: ${getErrorMessage(error)}`)
  }
}

/** The message leaves the node, but cannot contain user data: this thread never reads the data set. */
function writeTerminationMessage(error: unknown, path: string): void {
  try {
    writeFileSync(path, describeDataFreeError(error).slice(0, MAX_MESSAGE_LENGTH), { flag: 'r+' })
  } catch {
    // Not running in a pod.
  }
}
