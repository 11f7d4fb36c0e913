// Admits requests: token, rate, then permission. Answers are cached briefly, and failures to get one are not cached.
// Reviews have their own queue, so no load on this API delays the reviews of edge nodes.
import { createHash } from 'node:crypto'
import type { Logger } from 'pino'
import { ConcurrencyLimiter } from '#federation/coordinator/server/concurrency-limiter.ts'
import { TWINS_AUDIENCE, TWINS_SERVICE } from '#federation/wire/twins-api.ts'
import type { WallClock } from '#util/clock.ts'
import { getErrorMessage } from '#util/errors.ts'
import { LruMap } from '#util/lru-map.ts'
import type { AccessScope, TwinsAccess, TwinsUser } from './access.ts'
import { TwinsError } from './errors.ts'
import { RateLimiter } from './rate-limiter.ts'

export const ALLOWED_TTL_MS = 10_000
/** Shorter, so that a new RoleBinding works almost at once. */
const REFUSED_TTL_MS = 2_000
const MAX_CACHED = 4_096
const LOG_INTERVAL_MS = 60_000

export interface GateOptions {
  readonly access: TwinsAccess
  readonly requestsPerSecond: number
  readonly clock: WallClock
  readonly logger: Logger
}

export interface Pass {
  readonly user: TwinsUser
  /** Rejects with a TwinsError once the token or the permission is gone. */
  recheck(): Promise<unknown>
}

export class Gate {
  readonly #options: GateOptions
  readonly #users: AnswerCache<TwinsUser | undefined>
  readonly #permissions: AnswerCache<boolean>
  readonly #byAddress: RateLimiter
  readonly #byUser: RateLimiter
  readonly #reviews = new ConcurrencyLimiter({ running: 8, waiting: 1_024, waitMs: 5_000 })
  #loggedMs = -Infinity

  constructor(options: GateOptions) {
    const { clock, requestsPerSecond } = options
    this.#options = options
    this.#users = new AnswerCache(clock)
    this.#permissions = new AnswerCache(clock)
    this.#byAddress = new RateLimiter(requestsPerSecond, clock)
    this.#byUser = new RateLimiter(requestsPerSecond, clock)
  }

  admitAnonymous(address: string): void {
    if (!this.#byAddress.take(address)) throw this.#tooFast('this address without a verified token')
  }

  async admit(authorization: string | undefined, address: string, scope: AccessScope): Promise<Pass> {
    const token = /^Bearer +([!-~]+)$/i.exec(authorization ?? '')?.[1] ?? ''
    // Only open streams keep their token; the caches hold hashes.
    const key = createHash('sha256').update(token).digest('base64')
    if (!this.#users.isAllowed(key)) this.admitAnonymous(address)
    const user = await this.#authenticate(key, token)
    if (!this.#byUser.take(user.username)) throw this.#tooFast(user.username)
    await this.#authorize(key, user, scope)
    return { user, recheck: async () => this.#authorize(key, await this.#authenticate(key, token), scope) }
  }

  async #authenticate(key: string, token: string): Promise<TwinsUser> {
    const { access, clock } = this.#options
    const wanted = `a service account token for the audience ${TWINS_AUDIENCE}`
    if (token === '')
      throw new TwinsError('Unauthenticated', `send "Authorization: Bearer TOKEN" with ${wanted}`)
    const user = await this.#users.get(key, () => this.#review(() => access.authenticate(token)))
    if (!user) throw new TwinsError('Unauthenticated', `the token is invalid or expired; expected ${wanted}`)
    if (clock.now() >= (user.expiresMs ?? Infinity))
      throw new TwinsError('Unauthenticated', 'the token has expired; read the token file again')
    return user
  }

  async #authorize(key: string, user: TwinsUser, scope: AccessScope): Promise<void> {
    const { namespace, profile } = scope
    const review = (): Promise<boolean> => this.#review(() => this.#options.access.authorize(user, scope))
    if (await this.#permissions.get(`${key} ${namespace} ${profile ?? ''}`, review)) return
    const what = `deviceprofiles/twins of ${profile ?? 'all profiles'} in namespace ${namespace}`
    const narrower = profile ? '' : ', or use the route of one profile, .../deviceprofiles/NAME/twins'
    const remedy = `bind the ClusterRole ${TWINS_SERVICE}-reader there${narrower}`
    throw new TwinsError('Forbidden', `${user.username} may not get ${what}; ${remedy}`)
  }

  async #review<T>(ask: () => Promise<T>): Promise<T> {
    const { clock, logger } = this.#options
    try {
      return await this.#reviews.run(ask)
    } catch (error) {
      if (clock.now() - this.#loggedMs >= LOG_INTERVAL_MS) {
        this.#loggedMs = clock.now()
        logger.warn({ detail: getErrorMessage(error) }, 'cannot verify callers of the twins API')
      }
      throw new TwinsError(
        'Unavailable',
        "the API server cannot verify callers now; retry, or see the hub's log",
      )
    }
  }

  #tooFast(who: string): TwinsError {
    const limit = `${this.#options.requestsPerSecond} requests per second`
    return new TwinsError('TooManyRequests', `more than ${limit} from ${who}; slow down, or use a stream`)
  }
}

/** Concurrent questions share one answer. Refusals are kept apart, so that a flood of them evicts nothing else. */
class AnswerCache<Answer> {
  readonly #allowed = new LruMap<{ answer: Answer; atMs: number }>(MAX_CACHED)
  readonly #refused = new LruMap<{ answer: Answer; atMs: number }>(MAX_CACHED)
  readonly #pending = new Map<string, Promise<Answer>>()
  readonly #clock: WallClock

  constructor(clock: WallClock) {
    this.#clock = clock
  }

  /** Whether the last answer, however old, was yes. */
  isAllowed(key: string): boolean {
    return this.#allowed.has(key)
  }

  async get(key: string, ask: () => Promise<Answer>): Promise<Answer> {
    const cached = this.#allowed.get(key) ?? this.#refused.get(key)
    if (cached) {
      const ageMs = this.#clock.now() - cached.atMs
      if (ageMs >= 0 && ageMs < (cached.answer ? ALLOWED_TTL_MS : REFUSED_TTL_MS)) return cached.answer
    }
    return this.#pending.getOrInsertComputed(key, () =>
      this.#refresh(key, ask).finally(() => this.#pending.delete(key)),
    )
  }

  async #refresh(key: string, ask: () => Promise<Answer>): Promise<Answer> {
    const atMs = this.#clock.now()
    const answer = await ask()
    const [into, other] = answer ? [this.#allowed, this.#refused] : [this.#refused, this.#allowed]
    other.delete(key)
    into.set(key, { answer, atMs })
    return answer
  }
}
