// Content digests in wire format: `sha256:` followed by 64 lowercase hex digits.
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'

const DIGEST = /^sha256:[0-9a-f]{64}$/

export function isDigest(value: string): boolean {
  return DIGEST.test(value)
}

/** Validates a digest and returns its hex part, which is safe to use as a file name. */
export function digestHex(digest: string): string {
  if (!isDigest(digest)) {
    throw new Error(
      `digest ${JSON.stringify(digest.slice(0, 100))}: expected sha256: and 64 hexadecimal digits`,
    )
  }
  return digest.slice('sha256:'.length)
}

export function computeDigest(bytes: Uint8Array): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`
}

export class RunningDigest {
  readonly #hash = createHash('sha256')
  #size = 0

  /** Bytes hashed so far. */
  get size(): number {
    return this.#size
  }

  push(bytes: Uint8Array): void {
    this.#hash.update(bytes)
    this.#size += bytes.byteLength
  }

  /** The digest of the bytes so far. More bytes may be pushed afterward. */
  value(): string {
    return `sha256:${this.#hash.copy().digest('hex')}`
  }
}

export async function computeFileDigest(path: string): Promise<string> {
  const hash = createHash('sha256')
  await pipeline(createReadStream(path, { highWaterMark: 1024 * 1024 }), hash)
  return `sha256:${hash.digest('hex')}`
}
