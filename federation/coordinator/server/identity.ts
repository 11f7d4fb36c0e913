// Authenticates callers by TokenReview or against the cluster's public keys, and caches results for at most a minute.
// Authorization depends only on this identity, never on a message field or path.
import { createHash } from 'node:crypto'
import { RequestError } from '../errors.ts'
import { Limiter, type Limits } from './limiter.ts'
import type { Clock } from '../clock.ts'

/** The subject of a token issued for the hub's audience. */
export interface ReviewedIdentity {
  /** `system:serviceaccount:<namespace>:<name>` */
  readonly username: string
  readonly namespace: string
  readonly serviceAccount: string
  readonly podName: string | undefined
  readonly podUid: string | undefined
  readonly nodeName: string | undefined
  /** Token expiry. Absent if the reviewer enforces it. */
  readonly expiresMs?: number
}

/** Resolves to undefined for an invalid token. Rejects if the token cannot be checked right now. */
export type TokenReviewer = (token: string) => Promise<ReviewedIdentity | undefined>

const GOOD_FOR_MS = 60_000
const BAD_FOR_MS = 10_000
const MAXIMUM_GOOD = 20_000
const MAXIMUM_BAD = 5_000
const MAXIMUM_TOKEN_BYTES = 16 * 1024
const REVIEW_TIMEOUT_MS = 10_000
const MAXIMUM_REVIEWS: Limits = { running: 32, waiting: 1_000, waitMs: 10_000 }

interface Remembered {
  readonly identity: ReviewedIdentity | undefined
  readonly untilMs: number
}

export class Identities {
  readonly #review: TokenReviewer
  readonly #clock: Clock
  readonly #limiter: Limiter
  // Separate caches, so that a flood of invalid tokens cannot evict valid ones.
  readonly #good = new Map<string, Remembered>()
  readonly #bad = new Map<string, Remembered>()
  readonly #asking = new Map<string, Promise<ReviewedIdentity | undefined>>()

  constructor(review: TokenReviewer, clock: Clock, limits: Limits = MAXIMUM_REVIEWS) {
    this.#review = review
    this.#clock = clock
    this.#limiter = new Limiter(limits)
  }

  /** @param authorization the header's value */
  async identify(authorization: string | undefined): Promise<ReviewedIdentity> {
    const token = /^Bearer ([!-~]+)$/i.exec(authorization ?? '')?.[1]
    if (!token || token.length > MAXIMUM_TOKEN_BYTES) {
      throw new RequestError(
        'unauthenticated',
        'TokenMissing',
        'send authorization: Bearer <service-account token>',
      )
    }
    const identity = await this.#lookUp(token)
    if (identity) return identity
    throw new RequestError(
      'unauthenticated',
      'TokenInvalid',
      'the token is not valid for the audience tributary-hub',
    )
  }

  async #lookUp(token: string): Promise<ReviewedIdentity | undefined> {
    // Tokens are secrets: only their hashes stay in memory.
    const key = createHash('sha256').update(token).digest('base64')
    const known = this.#good.get(key) ?? this.#bad.get(key)
    if (known && known.untilMs > this.#clock.now()) return known.identity
    const asking = this.#asking.get(key) ?? this.#ask(key, token)
    this.#asking.set(key, asking)
    return asking
  }

  async #ask(key: string, token: string): Promise<ReviewedIdentity | undefined> {
    try {
      const identity = await this.#reviewInTime(token)
      this.#remember(key, identity)
      return identity
    } finally {
      this.#asking.delete(key)
    }
  }

  async #reviewInTime(token: string): Promise<ReviewedIdentity | undefined> {
    try {
      return await this.#limiter.run(async () => this.#reviewOnce(token))
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error)
      throw new RequestError('unavailable', 'TokenReviewFailed', `token review is unavailable: ${why}`)
    }
  }

  async #reviewOnce(token: string): Promise<ReviewedIdentity | undefined> {
    let timer: NodeJS.Timeout | undefined
    const timeout = new Promise<never>((_resolve, reject) => {
      timer = setTimeout(() => reject(new Error('TokenReview timed out')), REVIEW_TIMEOUT_MS)
    })
    try {
      return await Promise.race([this.#review(token), timeout])
    } finally {
      clearTimeout(timer)
    }
  }

  #remember(key: string, identity: ReviewedIdentity | undefined): void {
    this.#good.delete(key)
    this.#bad.delete(key)
    const memory = identity ? this.#good : this.#bad
    const untilMs = this.#clock.now() + (identity ? GOOD_FOR_MS : BAD_FOR_MS)
    memory.set(key, { identity, untilMs: Math.min(untilMs, identity?.expiresMs ?? untilMs) })
    if (memory.size <= (identity ? MAXIMUM_GOOD : MAXIMUM_BAD)) return
    const oldest = memory.keys().next().value
    if (oldest !== undefined) memory.delete(oldest)
  }
}

/** Throws unless the caller is the expected user. */
export function requireUser(identity: ReviewedIdentity, expected: string): void {
  if (identity.username === expected) return
  throw new RequestError(
    'forbidden',
    'NotAllowed',
    `${identity.username} may not call this method; only ${expected} may`,
  )
}

export function requireNode(identity: ReviewedIdentity): string {
  if (identity.nodeName !== undefined) return identity.nodeName
  throw new RequestError('forbidden', 'NodeUnknown', `the token of ${identity.username} names no node`)
}
