// Scratch directories hold files that no process reads after a crash, such as those of a simulation. In them, util/files
// omits every fsync and calls the system directly, because a trip through the thread pool costs several times more
// than a call that the page cache answers. Each thread has its own list.
import { sep } from 'node:path'

const prefixes = new Set<string>()

/** Paths match by their text, so they must be built from `directory`. */
export function markScratch(directory: string): Disposable {
  const prefix = directory + sep
  prefixes.add(prefix)
  return { [Symbol.dispose]: () => void prefixes.delete(prefix) }
}

export function isScratch(path: string): boolean {
  for (const prefix of prefixes) if (path.startsWith(prefix)) return true
  return false
}
