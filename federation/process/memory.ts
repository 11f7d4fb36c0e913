// How much memory a process of ours may use, and whether processes end for want of it.
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { totalmem } from 'node:os'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { trimMemory } from '#kernels/native-kernels.ts'

/** The container's limit, or the machine's memory where there is none. */
export function memoryLimit(): number {
  const constrained = process.constrainedMemory()
  return constrained > 0 ? Math.min(constrained, totalmem()) : totalmem()
}

/** What this process uses and the kernel cannot reclaim. Where the kernel does not report that, its whole resident size. */
export function privateMemory(): number {
  try {
    const kibibytes = /^RssAnon:\s*(\d+) kB/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1]
    return kibibytes === undefined ? process.memoryUsage.rss() : Number(kibibytes) * 1024
  } catch {
    return process.memoryUsage.rss()
  }
}

let collect: (() => void) | undefined

/** Frees this thread's garbage now. V8 does not know how close buffers and native code have brought the process to its limit. */
export function collectGarbage(): void {
  if (!collect) {
    setFlagsFromString('--expose-gc')
    collect = runInNewContext('gc') as () => void
  }
  collect()
  // Buffers are freed in the background; the next collection waits for that.
  collect()
  trimMemory()
}

/**
 * How many processes of this machine, in any container, the kernel has ended for want of memory since it started. Undefined where it
 * does not say.
 */
export async function memoryKills(): Promise<number | undefined> {
  const counters = await readFile('/proc/vmstat', 'utf8').catch(() => '')
  const kills = /^oom_kill (\d+)$/m.exec(counters)?.[1]
  return kills === undefined ? undefined : Number(kills)
}
