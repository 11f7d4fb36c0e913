// The child side of runInChild(): receives the task, replies, and waits to be killed.
import { readFileSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { Worker } from 'node:worker_threads'
import { dieWithParent, limitData } from '#kernels/native-kernels.ts'
import { isKilledAsGroup, raiseOomScore } from './oom-score.ts'

export type Reply =
  | { readonly ok: true; readonly result: unknown }
  | { readonly ok: false; readonly name: string; readonly message: string; readonly code: string | undefined }

/** Call this before loading any memory-intensive module. */
export async function serveParent(perform: (work: unknown) => Promise<unknown>): Promise<void> {
  const [bytes, parent] = process.argv.slice(4).map(Number)
  // A higher score protects the parent only if the parent survives this process.
  if (!isKilledAsGroup()) raiseOomScore()
  limitMemory(Number(bytes) + WATCH_BYTES)
  exitWithParent(Number(parent))
  // Exit if the parent is no longer waiting for the result.
  process.once('disconnect', () => process.exit(0))
  const { work } = await new Promise<{ work: unknown }>((resolve) => process.once('message', resolve))
  const reply = await runTask(perform, work)
  // If the compile cache is enabled, Node.js writes it on exit, but this process is always killed.
  flushCompileCache()
  process.send?.(reply)
}

async function runTask(perform: (work: unknown) => Promise<unknown>, work: unknown): Promise<Reply> {
  try {
    return { ok: true, result: await perform(work) }
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : undefined
    if (error instanceof Error) return { ok: false, name: error.name, message: error.message, code }
    return { ok: false, name: 'Error', message: String(error), code }
  }
}

/** Memory allowance for the watchdog thread. Every child gets it, so that a task's limit is the same without one. */
const WATCH_BYTES = 20 * 1024 * 1024

/** Kills this process when the parent exits, even if the event loop is blocked. */
function exitWithParent(parent: number): void {
  try {
    dieWithParent()
  } catch {
    watchParent(parent)
  }
  // The kernel sends no signal for a parent that had already exited.
  if (process.ppid !== parent) process.kill(process.pid, 'SIGKILL')
}

/**
 * Without the add-on, a thread checks every second for any change of parent PID, because any process may adopt an
 * orphan. It costs 40 ms of CPU and 10 MB.
 */
function watchParent(parent: number): void {
  const watch = `setInterval(() => {
    if (process.ppid !== ${parent}) process.kill(process.pid, 'SIGKILL')
  }, 1000)`
  // By default a worker reserves 512 MB for compiled code, which would count against the memory limit.
  const resourceLimits = { maxOldGenerationSizeMb: 8, maxYoungGenerationSizeMb: 1, codeRangeSizeMb: 1 }
  new Worker(watch, { eval: true, resourceLimits }).unref()
}

/** Without the add-on, only the JS heap is limited. */
function limitMemory(bytes: number): void {
  try {
    const status = readFileSync('/proc/self/status', 'utf8')
    const field = (name: string): number =>
      1024 * Number(new RegExp(`^${name}:\\s*(\\d+) kB`, 'm').exec(status)?.[1])
    // The limit applies to reserved memory, and V8 reserves much more at startup than it uses.
    limitData(field('VmData') - field('RssAnon') + bytes)
  } catch {
    // Limits are available only on Linux.
  }
}
