// Reads the pod's hub token from the kubelet's file on every call. A wrong token never replaces a valid cached one.
// (OpenYurt writes tokens without our audience while offline. KubeEdge may write another pod's token.) KubeEdge may
// also stop renewing the file until the container restarts, so the process must then exit.
import { open } from 'node:fs/promises'
import { decodeJwt } from 'jose'
import * as z from 'zod'

import { tryCall } from '#util/attempt.ts'
import { TOKEN_AUDIENCE } from './protocol.ts'

const MAX_TOKEN_BYTES = 64 * 1024
/** A process that started without a valid token waits this long before exiting, since a restart may not help. */
const RESTART_DELAY_MS = 3_600_000

const Claims = z.object({
  aud: z.union([z.string(), z.array(z.string())]).default([]),
  iat: z.number(),
  exp: z.number(),
  'kubernetes.io': z.object({ pod: z.object({ uid: z.string() }).optional() }).optional(),
})

interface Token {
  readonly text: string
  /** Undefined if the token is not a JWT with the expected claims. */
  readonly claims: z.infer<typeof Claims> | undefined
  /** When the token was first read, on the monotonic clock. */
  readonly seenMs: number
}

export interface PodTokenOptions {
  /** If set, only tokens bound to this pod are valid. */
  readonly podUid?: string | undefined
  /** Wall-clock time. It may be wrong, because many edge nodes have no battery-backed clock. */
  readonly now?: () => number
  /** Monotonic time in milliseconds. */
  readonly steadyNow?: () => number
}

export class PodToken {
  readonly #path: string
  readonly #podUid: string | undefined
  readonly #now: () => number
  readonly #steadyNow: () => number
  readonly #startedMs: number
  #cached: Token | undefined
  #restartDelayMs: number | undefined

  constructor(path: string, options: PodTokenOptions = {}) {
    const { podUid, now = Date.now, steadyNow = () => performance.now() } = options
    this.#path = path
    this.#podUid = podUid
    this.#now = now
    this.#steadyNow = steadyNow
    this.#startedMs = steadyNow()
  }

  async read(): Promise<string> {
    const found = await this.#readFile().catch((error: unknown) => {
      if (this.#cached) return this.#cached
      throw error
    })
    if (found.text !== this.#cached?.text && this.#isBetter(found)) this.#cached = found
    this.#restartDelayMs ??= this.#cached && !this.#hasExpired(this.#cached) ? 0 : RESTART_DELAY_MS
    return (this.#cached ?? found).text
  }

  /** Call after the hub rejects the token. Returns a reason to exit if only a restart can supply a valid token. */
  async reasonToExit(): Promise<string | undefined> {
    await this.read()
    const fault = this.#describeFault()
    if (fault === undefined || this.#steadyNow() - this.#startedMs < (this.#restartDelayMs ?? 0))
      return undefined
    return (
      `the token for the hub in ${this.#path} ${fault}, and the hub rejects it; exiting so that the restarted container ` +
      'gets a current token'
    )
  }

  /** Describes a problem that a new token would fix, if there is one. */
  #describeFault(): string | undefined {
    if (!this.#cached) return 'was not issued to this pod for the hub'
    const { claims } = this.#cached
    if (!claims || !this.#hasExpired(this.#cached)) return undefined
    return `expired at ${new Date(claims.exp * 1000).toISOString()} and was not renewed`
  }

  #isBetter(found: Token): boolean {
    const cached = this.#cached
    if (!found.claims) return !cached?.claims
    const { aud, 'kubernetes.io': kubernetes } = found.claims
    const uid = kubernetes?.pod?.uid
    const isOurs = [aud].flat().includes(TOKEN_AUDIENCE) && (uid ?? this.#podUid) === (this.#podUid ?? uid)
    return isOurs && (!cached || this.#hasExpired(cached) || !this.#hasExpired(found))
  }

  /** Checks both the wall clock and the elapsed time, so that expiry is detected even if the clock is behind. */
  #hasExpired({ claims, seenMs }: Token): boolean {
    if (!claims) return false
    const { iat, exp } = claims
    return this.#now() >= exp * 1000 || this.#steadyNow() - seenMs >= (exp - iat) * 1000
  }

  async #readFile(): Promise<Token> {
    const text = (await readStart(this.#path, MAX_TOKEN_BYTES)).toString('utf8').trim()
    if (!/^[\x21-\x7e]+$/.test(text)) {
      throw new Error(`token file ${this.#path}: expected one bearer token of printable characters`)
    }
    return { text, claims: decodeClaims(text), seenMs: this.#steadyNow() }
  }
}

export function tokenFromFile(path: string): () => Promise<string> {
  const token = new PodToken(path)
  return async () => await token.read()
}

/** Decodes the claims without verifying them. The hub verifies the token. */
function decodeClaims(token: string): Token['claims'] {
  return tryCall(() => Claims.parse(decodeJwt(token)))
}

async function readStart(path: string, maximum: number): Promise<Buffer> {
  await using file = await open(path)
  const { buffer, bytesRead } = await file.read(Buffer.alloc(maximum + 1), 0, maximum + 1, 0)
  if (bytesRead > maximum) throw new Error(`token file ${path}: more than ${maximum} bytes`)
  return buffer.subarray(0, bytesRead)
}
