// Authenticates callers by TokenReview or against the cluster's public keys, and caches results for at most a minute.
// Authorization depends only on the authenticated identity, never on a message field or path.
import { createHash } from 'node:crypto'
import { RequestError } from '../errors.ts'
import { ConcurrencyLimiter, type Limits } from './concurrency-limiter.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { WallClock } from '#util/clock.ts'
import { addAbortListener } from 'node:events'

/** The subject of a token issued for the hub's audience. */
export interface ReviewedIdentity {
  /** `system:serviceaccount:<namespace>:<name>` */
  readonly username: string
  readonly namespace: string
  readonly serviceAccount: string
  readonly podName: string | undefined
  readonly podUid: string | undefined
  readonly nodeName: string | undefined
  /** When the token expires. Absent if the reviewer itself checks expiry. */
  readonly expiresMs?: number
  /** Set for a site. The signal aborts when the site loses any of its access. */
  readonly site?: { readonly namespaces: readonly string[]; readonly revoked: AbortSignal }
}

/** Resolves to undefined for an invalid token. Rejects if the token cannot be checked right now. */
export type TokenReviewer = (token: string) => Promise<ReviewedIdentity | undefined>

const VALID_TTL_MS = 60_000
const INVALID_TTL_MS = 10_000
const MAX_VALID_ENTRIES = 20_000
const MAX_INVALID_ENTRIES = 5_000
const MAX_TOKEN_BYTES = 16 * 1024
const REVIEW_TIMEOUT_MS = 10_000
const REVIEW_LIMITS: Limits = { running: 32, waiting: 1_000, waitMs: 10_000 }

interface CacheEntry {
  readonly identity: ReviewedIdentity | undefined
  readonly untilMs: number
}

export class Authenticator {
  readonly #review: TokenReviewer
  readonly #clock: WallClock
  readonly #limiter: ConcurrencyLimiter
  // Separate caches, so that a flood of invalid tokens cannot evict valid ones.
  readonly #valid = new Map<string, CacheEntry>()
  readonly #invalid = new Map<string, CacheEntry>()
  readonly #inFlight = new Map<string, Promise<ReviewedIdentity | undefined>>()

  constructor(review: TokenReviewer, clock: WallClock, limits: Limits = REVIEW_LIMITS) {
    this.#review = review
    this.#clock = clock
    this.#limiter = new ConcurrencyLimiter(limits)
  }

  /** @param authorization the header's value */
  async identify(authorization: string | undefined): Promise<ReviewedIdentity> {
    const token = /^Bearer ([!-~]+)$/i.exec(authorization ?? '')?.[1]
    if (!token || token.length > MAX_TOKEN_BYTES) {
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
    const cached = this.#valid.get(key) ?? this.#invalid.get(key)
    if (cached && cached.untilMs > this.#clock.now()) return cached.identity
    return this.#inFlight.getOrInsertComputed(key, () => this.#reviewAndCache(key, token))
  }

  async #reviewAndCache(key: string, token: string): Promise<ReviewedIdentity | undefined> {
    try {
      const identity = await this.#reviewLimited(token)
      this.#store(key, identity)
      return identity
    } finally {
      this.#inFlight.delete(key)
    }
  }

  async #reviewLimited(token: string): Promise<ReviewedIdentity | undefined> {
    try {
      return await this.#limiter.run(async () => this.#reviewWithTimeout(token))
    } catch (error) {
      const cause = getErrorMessage(error)
      throw new RequestError('unavailable', 'TokenReviewFailed', `token review is unavailable: ${cause}`)
    }
  }

  async #reviewWithTimeout(token: string): Promise<ReviewedIdentity | undefined> {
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

  #store(key: string, identity: ReviewedIdentity | undefined): void {
    this.#valid.delete(key)
    this.#invalid.delete(key)
    const cache = identity ? this.#valid : this.#invalid
    const untilMs = this.#clock.now() + (identity ? VALID_TTL_MS : INVALID_TTL_MS)
    cache.set(key, { identity, untilMs: Math.min(untilMs, identity?.expiresMs ?? untilMs) })
    if (cache.size <= (identity ? MAX_VALID_ENTRIES : MAX_INVALID_ENTRIES)) return
    const oldest = cache.keys().next().value
    if (oldest !== undefined) cache.delete(oldest)
  }
}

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

/** Only sites are limited to some namespaces. */
export function mayReach({ site }: ReviewedIdentity, { namespace }: { namespace: string }): boolean {
  return site?.namespaces.includes(namespace) ?? true
}

/** Calls `end` if a site is revoked before its call or response closes. */
export function endOnRevocation(
  { site }: ReviewedIdentity,
  call: { once(event: 'close', listener: () => void): unknown },
  end: (error: unknown) => void,
): void {
  if (!site) return
  const listener = addAbortListener(site.revoked, () => end(site.revoked.reason))
  call.once('close', () => listener[Symbol.dispose]())
}
