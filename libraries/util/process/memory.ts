import { readFileSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { totalmem } from 'node:os'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { trimMemory } from '#kernels/native-kernels.ts'

/** The container's memory limit, or total system memory if there is no limit. */
export function memoryLimit(): number {
  const constrained = process.constrainedMemory()
  return constrained > 0 ? Math.min(constrained, totalmem()) : totalmem()
}

/** This process's anonymous (unreclaimable) memory. Falls back to RSS if the kernel does not report it. */
export function privateMemory(): number {
  try {
    const kibibytes = /^RssAnon:\s*(\d+) kB/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1]
    return kibibytes === undefined ? process.memoryUsage.rss() : Number(kibibytes) * 1024
  } catch {
    return process.memoryUsage.rss()
  }
}

let collect: (() => void) | undefined

/** Forces garbage collection on this thread. V8 cannot tell when native allocations approach the memory limit. */
export function collectGarbage(): void {
  collect ??= exposeCollector()
  collect()
  // V8 frees buffers in the background. A second collection waits until they are freed.
  collect()
  trimMemory()
}

const SHRINK_DELAY_MS = 5_000
let shrinking: NodeJS.Timeout | undefined

/**
 * Collects garbage once, five seconds after this thread's last call. Loading code leaves garbage and a large young
 * generation, which a thread with little work would keep forever.
 */
export function shrinkHeapSoon(): void {
  clearTimeout(shrinking)
  shrinking = setTimeout(collectGarbage, SHRINK_DELAY_MS).unref()
}

/** A collection takes longer than most jobs on a small model, which have little to free. */
const LARGE_FILE_BYTES = 1024 * 1024

/** Like collectGarbage(), but only if the file that a job has just read is large. */
export function collectLargeGarbage(path: string): void {
  if (statSync(path).size >= LARGE_FILE_BYTES) collectGarbage()
}

/** Clears the flag again: while it is set, V8 rejects all cached code, including that of Node.js's own modules. */
function exposeCollector(): () => void {
  for (;;) {
    setFlagsFromString('--expose-gc')
    const exposed = runInNewContext('globalThis.gc') as (() => void) | undefined
    setFlagsFromString('--no-expose-gc')
    // Flags belong to the process, so another thread may have cleared this one too early.
    if (exposed) return exposed
  }
}

/** Returns the number of OOM kills since boot, across all containers, or undefined if the kernel does not report it. */
export async function memoryKills(): Promise<number | undefined> {
  const counters = await readFile('/proc/vmstat', 'utf8').catch(() => '')
  const kills = /^oom_kill (\d+)$/m.exec(counters)?.[1]
  return kills === undefined ? undefined : Number(kills)
}
