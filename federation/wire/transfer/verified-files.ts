// A cache of files whose digest this process has verified, so that they need not be hashed again. An entry is valid
// only while the file's metadata is unchanged.
import { stat } from 'node:fs/promises'

const MAX_ENTRIES = 64

export class VerifiedFiles {
  readonly #seen = new Map<string, string>()

  /** Call it once the file has its final name and content. */
  async add(path: string): Promise<void> {
    const fingerprint = await readFingerprint(path)
    if (fingerprint === undefined) return
    this.#seen.delete(path)
    this.#seen.set(path, fingerprint)
    const [oldest] = this.#seen.keys()
    if (this.#seen.size > MAX_ENTRIES && oldest !== undefined) this.#seen.delete(oldest)
  }

  async has(path: string): Promise<boolean> {
    const seen = this.#seen.get(path)
    return seen !== undefined && (await readFingerprint(path)) === seen
  }
}

/** Changes whenever the file is written or replaced. */
async function readFingerprint(path: string): Promise<string | undefined> {
  try {
    const { dev, ino, size, mtimeNs, ctimeNs } = await stat(path, { bigint: true })
    return [dev, ino, size, mtimeNs, ctimeNs].join(' ')
  } catch {
    return undefined
  }
}
