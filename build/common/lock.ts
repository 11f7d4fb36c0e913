// File lock that serializes cluster commands and builds across processes. The lock file records the holder's pid and
// start time, so a stale lock is detected and replaced even if the pid has been reused.
import { randomUUID } from 'node:crypto'
import { link, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { tryRun } from './run.ts'

interface Holder {
  readonly pid: number
  readonly started: string
}

const RETRY_INTERVAL_MS = 500

class LockHeldError extends Error {}

/** Runs `work` under the lock. Throws immediately if the lock is held. */
export async function withLock<T>(file: string, what: string, work: () => Promise<T>): Promise<T> {
  await mkdir(path.dirname(file), { recursive: true })
  await acquireLock(file, what)
  try {
    return await work()
  } finally {
    await rm(file, { force: true })
  }
}

/** Like withLock, but waits up to `limitMs` for the lock. */
export async function withLockWaiting<T>(
  { file, what, limitMs }: { file: string; what: string; limitMs: number },
  work: () => Promise<T>,
): Promise<T> {
  const end = performance.now() + limitMs
  for (;;) {
    try {
      return await withLock(file, what, work)
    } catch (error) {
      if (!(error instanceof LockHeldError) || performance.now() > end) throw error
      await sleep(RETRY_INTERVAL_MS)
    }
  }
}

async function acquireLock(file: string, what: string): Promise<void> {
  const tempFile = `${file}.${randomUUID()}`
  const holder: Holder = { pid: process.pid, started: (await readStartTime(process.pid)) ?? '' }
  await writeFile(tempFile, JSON.stringify(holder))
  try {
    for (let attempt = 0; attempt < 3; attempt++) {
      // link() is atomic and fails if the target exists.
      if (await tryLink(tempFile, file)) return
      const text = await readFile(file, 'utf8').catch(() => undefined)
      const other = parseHolder(text ?? '')
      if (other !== undefined && (await readStartTime(other.pid)) === other.started) {
        throw new LockHeldError(
          `${what}: process ${String(other.pid)} holds the lock ${file}; retry when it has finished`,
        )
      }
      // While `ps` ran, the holder may have released the lock and another process may have acquired it.
      if (text !== undefined && text === (await readFile(file, 'utf8').catch(() => undefined)))
        await rm(file, { force: true })
    }
    throw new Error(`${what}: failed to acquire the contended lock ${file}; retry`)
  } finally {
    await rm(tempFile, { force: true })
  }
}

async function tryLink(from: string, to: string): Promise<boolean> {
  try {
    await link(from, to)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}

function parseHolder(text: string): Holder | undefined {
  const match = /^\{"pid":(\d+),"started":"([^"]+)"\}$/.exec(text)
  return match?.[1] && match[2] ? { pid: Number(match[1]), started: match[2] } : undefined
}

/** Returns undefined if the process does not exist. Uses `ps`, which every supported system has. */
async function readStartTime(pid: number): Promise<string | undefined> {
  const text = await tryRun('ps', ['-o', 'lstart=', '-p', String(pid)], { environment: { LC_ALL: 'C' } })
  return text?.trim()
}
