// Detects writes while the system is idle: API requests and changes to the hub's files.
import { lstat, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { ObjectStore } from '#local/kube/store.ts'

const LOOK_EVERY_MS = 5_000
/** The measurement starts after this long without a write. */
const SETTLED_MS = 30_000
const PATIENCE_MS = 300_000

/** Returns a live list of this process's object writes from now on, including no-op writes. */
export function countWrites(): readonly string[] {
  const writes: string[] = []
  for (const name of ['create', 'update', 'delete'] as const) {
    const original = Reflect.get(ObjectStore.prototype, name) as (...given: unknown[]) => unknown
    const counted = function (this: ObjectStore, ...given: unknown[]): unknown {
      const [{ plural }, ref] = given as [{ plural: string }, { name: string }]
      writes.push(`${name} ${plural}/${ref.name}`)
      return Reflect.apply(original, this, given)
    }
    Object.assign(ObjectStore.prototype, { [name]: counted })
  }
  return writes
}

export interface Written {
  readonly objects: readonly string[]
  readonly files: readonly string[]
}

export async function writtenAtRest(
  writes: readonly string[],
  folder: string,
  restMs: number,
): Promise<Written> {
  const end = performance.now() + PATIENCE_MS
  let [objects, files, sinceMs] = [writes.length, await filesOf(folder), performance.now()]
  while (performance.now() - sinceMs < SETTLED_MS) {
    if (performance.now() > end)
      throw new Error(`timed out waiting for writes to stop: ${writes.slice(-5).join(', ')}`)
    await sleep(LOOK_EVERY_MS)
    const now = await filesOf(folder)
    if (writes.length === objects && changed(files, now).length === 0) continue
    ;[objects, files, sinceMs] = [writes.length, now, performance.now()]
  }
  await sleep(restMs)
  return { objects: writes.slice(objects), files: changed(files, await filesOf(folder)) }
}

/** Fingerprints each entry by inode, size and mtime. A directory's fingerprint changes when its entries do. */
async function filesOf(folder: string): Promise<Map<string, string>> {
  const names = ['.', ...(await readdir(folder, { recursive: true }))]
  const found = await Promise.all(
    names.map(async (name) => {
      const facts = await lstat(join(folder, name)).catch(() => undefined)
      return [name, facts ? `${facts.ino} ${facts.size} ${facts.mtimeMs}` : ''] as const
    }),
  )
  return new Map(found)
}

function changed(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): string[] {
  const names = new Set([...before.keys(), ...after.keys()])
  return [...names].filter((name) => before.get(name) !== after.get(name))
}
