// Caches files whose digest this process has verified. An entry is valid until the file's metadata changes.
import { stat } from '#util/files/calls.ts'
import { LruMap } from '#util/lru-map.ts'

const MAX_ENTRIES = 64

export class VerifiedFiles {
  readonly #seen = new LruMap<string>(MAX_ENTRIES)

  /** Call it once the file has its final name and content. */
  async add(path: string): Promise<void> {
    const fingerprint = await readFingerprint(path)
    if (fingerprint !== undefined) this.#seen.set(path, fingerprint)
  }

  async has(path: string): Promise<boolean> {
    const seen = this.#seen.peek(path)
    return seen !== undefined && (await readFingerprint(path)) === seen
  }
}

/** Changes whenever the file is written or replaced. */
async function readFingerprint(path: string): Promise<string | undefined> {
  try {
    const { dev, ino, size, mtimeNs, ctimeNs } = await stat(path)
    return [dev, ino, size, mtimeNs, ctimeNs].join(' ')
  } catch {
    return undefined
  }
}
