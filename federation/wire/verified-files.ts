// A cache of files whose digest this process has verified, so that they need not be hashed again. An entry is valid
// only while the file's metadata is unchanged.
import { stat } from 'node:fs/promises'

const MOST_KEPT = 64

export class VerifiedFiles {
  readonly #seen = new Map<string, string>()

  /** Call it once the file has its final name and content. */
  async add(path: string): Promise<void> {
    const marks = await marksOf(path)
    if (marks === undefined) return
    this.#seen.delete(path)
    this.#seen.set(path, marks)
    const [oldest] = this.#seen.keys()
    if (this.#seen.size > MOST_KEPT && oldest !== undefined) this.#seen.delete(oldest)
  }

  async has(path: string): Promise<boolean> {
    const seen = this.#seen.get(path)
    return seen !== undefined && (await marksOf(path)) === seen
  }
}

/** Changes whenever the file is written or replaced. */
async function marksOf(path: string): Promise<string | undefined> {
  try {
    const { dev, ino, size, mtimeNs, ctimeNs } = await stat(path, { bigint: true })
    return [dev, ino, size, mtimeNs, ctimeNs].join(' ')
  } catch {
    return undefined
  }
}
