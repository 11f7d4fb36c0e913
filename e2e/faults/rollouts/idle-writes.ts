// Detects writes while the system is idle: API requests and changes to the hub's files.
import { lstat, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { ObjectStore } from '#local/kube/store.ts'

const POLL_MS = 5_000
/**
 * The measurement starts after this long without a write. One legitimate write comes late: the hub records that a
 * canary has survived its new version for a minute, and the agent's report of that may take two more minutes.
 */
const QUIET_MS = 190_000
const TIMEOUT_MS = 600_000

/** Starts recording this process's writes to the API server, including no-op writes. Returns the growing list. */
export function countWrites(): readonly string[] {
  const writes: string[] = []
  for (const name of ['create', 'update', 'delete'] as const) {
    const original = Reflect.get(ObjectStore.prototype, name) as (...args: unknown[]) => unknown
    const counted = function (this: ObjectStore, ...args: unknown[]): unknown {
      const [{ plural }, ref] = args as [{ plural: string }, { name: string }]
      writes.push(`${name} ${plural}/${ref.name}`)
      return Reflect.apply(original, this, args)
    }
    Object.assign(ObjectStore.prototype, { [name]: counted })
  }
  return writes
}

export interface IdleWrites {
  readonly objects: readonly string[]
  readonly files: readonly string[]
}

export async function measureIdleWrites(
  writes: readonly string[],
  folder: string,
  idleMs: number,
): Promise<IdleWrites> {
  const end = performance.now() + TIMEOUT_MS
  let objects = writes.length
  let files = await snapshotFiles(folder)
  let sinceMs = performance.now()
  while (performance.now() - sinceMs < QUIET_MS) {
    if (performance.now() > end)
      throw new Error(`timed out waiting for writes to stop: ${writes.slice(-5).join(', ')}`)
    await sleep(POLL_MS)
    const now = await snapshotFiles(folder)
    if (writes.length === objects && diffSnapshots(files, now).length === 0) continue
    ;[objects, files, sinceMs] = [writes.length, now, performance.now()]
  }
  await sleep(idleMs)
  return { objects: writes.slice(objects), files: diffSnapshots(files, await snapshotFiles(folder)) }
}

/** Fingerprints each entry by inode, size and mtime. A directory's fingerprint changes when its entries do. */
async function snapshotFiles(folder: string): Promise<Map<string, string>> {
  const names = ['.', ...(await readdir(folder, { recursive: true }))]
  const found = await Promise.all(
    names.map(async (name) => {
      const stats = await lstat(join(folder, name)).catch(() => undefined)
      return [name, stats ? `${stats.ino} ${stats.size} ${stats.mtimeMs}` : ''] as const
    }),
  )
  return new Map(found)
}

function diffSnapshots(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): string[] {
  const names = new Set([...before.keys(), ...after.keys()])
  return [...names].filter((name) => before.get(name) !== after.get(name))
}
