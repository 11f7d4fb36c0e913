// Loads bearer tokens from a mounted Secret. An empty, corrupt or deleted file never turns off the check.
import { createHash, timingSafeEqual } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'

import type { Logger } from 'pino'

import { readFileBounded } from '#util/files/bounded.ts'
import { SettingsError } from '../../settings-error.ts'

const SCOPES = ['inference', 'feedback'] as const
export type Scope = (typeof SCOPES)[number]

const MAX_FILE_BYTES = 1024 * 1024
/** Printable ASCII without spaces. */
const TOKEN = /^[!-~]+$/

export class BearerTokens {
  readonly #dir: string
  readonly #log: Logger
  /** SHA-256 of each token, so that equal-length values can be compared in constant time. */
  readonly #digests = new Map<Scope, readonly Buffer[]>()
  /** Last observed state of each file, so that only changes are logged. */
  readonly #states = new Map<Scope, string>()

  private constructor(dir: string, log: Logger) {
    this.#dir = dir
    this.#log = log
  }

  static async open(dir: string, log: Logger): Promise<BearerTokens> {
    const tokens = new BearerTokens(dir, log)
    await tokens.reload().catch(() => undefined)
    if (tokens.#digests.size > 0) return tokens
    const expected =
      'expected a directory with a file named inference or feedback, with one bearer token per line'
    throw new SettingsError(`--tokens-folder ${dir}: ${expected}`)
  }

  allows(scope: Scope, authorization = ''): boolean {
    const accepted = this.#digests.get(scope) ?? this.#digests.get('inference')
    if (!accepted) return true
    const given = sha256(/^Bearer +(\S+)$/i.exec(authorization)?.[1] ?? '')
    return accepted.filter((digest) => timingSafeEqual(digest, given)).length > 0
  }

  /** Rejects, and keeps the current tokens, if the directory cannot be listed. */
  async reload(): Promise<void> {
    const names = await readdir(this.#dir)
    for (const scope of SCOPES) {
      if (names.includes(scope)) await this.#read(scope)
      else if (this.#digests.has(scope)) this.#remove(scope)
    }
  }

  async #read(scope: Scope): Promise<void> {
    let text: string
    try {
      text = Buffer.from(await readFileBounded(join(this.#dir, scope), MAX_FILE_BYTES)).toString()
    } catch (error) {
      // This may be temporary: a file is briefly unreadable while the kubelet swaps it.
      this.#digests.getOrInsert(scope, [])
      if (this.#hasChanged(scope, 'unreadable'))
        this.#log.error(
          { scope, error: String(error) },
          'failed to read bearer tokens; keeping the previous ones',
        )
      return
    }
    if (!this.#hasChanged(scope, sha256(text).toString('hex'))) return
    const lines = text.split('\n').flatMap((line) => line.trim() || [])
    const tokens = lines.filter((line) => TOKEN.test(line))
    this.#digests.set(scope, tokens.map(sha256))
    const details = { scope, tokens: tokens.length, invalidLines: lines.length - tokens.length }
    if (tokens.length === 0)
      this.#log.error(details, 'no valid bearer token; rejecting all requests of this scope')
    else this.#log[details.invalidLines > 0 ? 'warn' : 'info'](details, 'loaded bearer tokens')
  }

  #remove(scope: Scope): void {
    if (scope === 'feedback' && this.#digests.has('inference')) this.#digests.delete(scope)
    else this.#digests.set(scope, [])
    if (this.#hasChanged(scope, 'removed'))
      this.#log.warn({ scope }, 'bearer token file was removed; its tokens are revoked')
  }

  #hasChanged(scope: Scope, state: string): boolean {
    const before = this.#states.get(scope)
    this.#states.set(scope, state)
    return state !== before
  }
}

function sha256(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}
