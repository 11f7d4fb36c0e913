// Leader election on a Lease. Leadership ends `renewDeadline` after the last successful renewal was sent, even if the
// API server is unreachable. Candidates wait until they have seen the lease unchanged for the longer `leaseDuration`,
// so in-flight writes can finish. Clocks of different machines are never compared. The write guard also checks the
// deadline, so a suspended process notices the loss before its next write.

import { getErrorMessage } from '#util/errors.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import type { Clock } from '#util/clock.ts'
import type { KubeClient, WriteGuard } from './api.ts'
import { ApiError, isConflict } from './errors.ts'
import { toAcquiredLease, getHolder, isHeldBy, toReleasedLease, toRenewedLease } from './lease-record.ts'
import type { KubeMetrics } from './metrics.ts'
import { leases } from './resources.ts'
import type { Lease } from './resources.ts'
import type { Logger, ObjectRef, OwnerReference, Random } from './types.ts'

/** Held from onStarted until `signal` aborts. After that, `client.guardedBy(leadership)` rejects writes. */
export type Leadership = WriteGuard

export interface LeaseTiming {
  /** How long candidates wait after the last observed renewal before they acquire the lease. */
  leaseDurationMs: number
  /** How long the leader retries a renewal before it steps down. */
  renewDeadlineMs: number
  /** Interval between attempts to acquire or renew. */
  retryPeriodMs: number
}

export interface LeaderElectionOptions {
  client: KubeClient
  lease: ObjectRef
  /** Owner of the lease, for the garbage collector. */
  ownerReferences?: OwnerReference[] | undefined
  /** Unique to this process. */
  identity: string
  /** Called once, when the lease is acquired. */
  onStarted: (leadership: Leadership) => void
  /** Called at most once, after the signal has aborted; the process should exit. Not called after `stop`. */
  onLost: (reason: string) => void
  clock: Clock
  random: Random
  log: Logger
  metrics: KubeMetrics
  /** Requires leaseDurationMs > renewDeadlineMs > retryPeriodMs. */
  timing: LeaseTiming
}

interface Instant {
  wall: number
  monotonic: number
}

/** Starts to compete for the lease when it is constructed. */
export class LeaderElection {
  readonly #options: LeaderElectionOptions
  readonly #client: KubeClient
  readonly #timing: LeaseTiming
  /** Aborts on loss or stop, which ends all guarded writes. */
  readonly #leadership = new AbortController()
  readonly #stopping = new AbortController()
  readonly #loop: Promise<void>
  #role: 'candidate' | 'leader' | 'ended' = 'candidate'
  #renewedAt: Instant = { wall: 0, monotonic: 0 }
  #cancelDeadline: () => void = () => undefined
  /** The resourceVersion of another holder's lease, and when we first saw that version. */
  #observedLease: { version: string; since: number } | undefined

  constructor(options: LeaderElectionOptions) {
    this.#options = options
    this.#timing = options.timing
    const { leaseDurationMs, renewDeadlineMs, retryPeriodMs } = options.timing
    if (renewDeadlineMs >= leaseDurationMs || retryPeriodMs >= renewDeadlineMs) {
      throw new Error('lease: expected retryPeriodMs < renewDeadlineMs < leaseDurationMs')
    }
    // Time out after half the deadline: long enough for a slow response, short enough to retry a hung request.
    this.#client = options.client.withTimeout(renewDeadlineMs / 2)
    this.#loop = this.#run()
  }

  get isLeader(): boolean {
    return this.#role === 'leader' && !this.#isOverdue()
  }

  /** Ends leadership, then releases the lease. Stop the controllers first. */
  async stop(): Promise<void> {
    this.#end('election stopped')
    this.#stopping.abort()
    await this.#loop
    await this.#release()
  }

  async #run(): Promise<void> {
    while (this.#role !== 'ended') {
      await this.#attempt()
      const jitter = this.#role === 'candidate' ? 1 + this.#options.random() : 1
      await sleepUnlessAborted(
        this.#timing.retryPeriodMs * jitter,
        this.#stopping.signal,
        this.#options.clock,
      )
    }
  }

  async #attempt(): Promise<void> {
    const sentAt = this.#now()
    try {
      if (await this.#acquireOrRenew()) this.#onRenewed(sentAt)
    } catch (error) {
      const fields = { lease: this.#options.lease.name, role: this.#role, message: getErrorMessage(error) }
      if (isConflict(error)) this.#options.log.debug(fields, 'lease update conflicted; retrying')
      else this.#options.log.warn(fields, 'failed to acquire or renew lease')
    }
  }

  async #acquireOrRenew(): Promise<boolean> {
    const { lease: ref, identity, clock, ownerReferences } = this.#options
    const current = await this.#client.get(leases, ref)
    if (this.#role === 'ended') return false
    const now = { identity, nowMs: clock.now(), durationMs: this.#timing.leaseDurationMs }
    if (!current) {
      await this.#client.create(leases, toAcquiredLease(ref, undefined, { ...now, ownerReferences }))
      return true
    }
    if (isHeldBy(current, identity)) {
      await this.#client.replace(leases, toRenewedLease(current, now))
      return true
    }
    if (this.#role === 'leader') {
      this.#lose(`the lease is held by ${getHolder(current) || 'nobody'}`)
      return false
    }
    if (!this.#isFree(current)) return false
    await this.#client.replace(leases, toAcquiredLease(ref, current, now))
    return true
  }

  #isFree(lease: Lease): boolean {
    if (getHolder(lease) === '') return true
    const version = lease.metadata.resourceVersion ?? ''
    if (this.#observedLease?.version !== version) {
      this.#observedLease = { version, since: this.#options.clock.monotonic() }
      return false
    }
    const durationMs = (lease.spec?.leaseDurationSeconds ?? 0) * 1000 || this.#timing.leaseDurationMs
    return this.#options.clock.monotonic() - this.#observedLease.since > durationMs
  }

  #onRenewed(sentAt: Instant): void {
    if (this.#role === 'ended') return
    this.#renewedAt = sentAt
    this.#armDeadline()
    if (this.#role === 'leader') return
    this.#role = 'leader'
    this.#options.metrics.leader.set(1)
    this.#options.log.info({ lease: this.#options.lease.name, identity: this.#options.identity }, 'leading')
    this.#start()
  }

  #start(): void {
    const { signal } = this.#leadership
    const assertHeld = (): void => {
      this.#assertHeld()
    }
    try {
      this.#options.onStarted({ signal, assertHeld })
    } catch (error) {
      this.#lose(`failed to start the leader: ${getErrorMessage(error)}`)
    }
  }

  #armDeadline(): void {
    this.#cancelDeadline()
    const remainingMs = this.#timing.renewDeadlineMs - this.#sinceRenewal()
    this.#cancelDeadline = this.#options.clock.after(remainingMs, () => {
      this.#lose(`the lease could not be renewed for ${String(this.#timing.renewDeadlineMs)} ms`)
    })
  }

  #assertHeld(): void {
    if (this.#role === 'leader' && this.#isOverdue()) this.#lose('this process was suspended past its lease')
    this.#leadership.signal.throwIfAborted()
  }

  #isOverdue(): boolean {
    return this.#sinceRenewal() >= this.#timing.renewDeadlineMs
  }

  /** Uses the clock that advanced more, because the monotonic clock may pause while the machine sleeps. */
  #sinceRenewal(): number {
    const { clock } = this.#options
    return Math.max(clock.now() - this.#renewedAt.wall, clock.monotonic() - this.#renewedAt.monotonic)
  }

  #now(): Instant {
    return { wall: this.#options.clock.now(), monotonic: this.#options.clock.monotonic() }
  }

  #lose(reason: string): void {
    if (this.#role !== 'leader') return
    this.#end(reason)
    this.#stopping.abort()
    this.#options.log.error({ lease: this.#options.lease.name, reason }, 'leadership lost')
    this.#options.onLost(reason)
  }

  #end(reason: string): void {
    this.#role = 'ended'
    this.#cancelDeadline()
    this.#options.metrics.leader.set(0)
    if (!this.#leadership.signal.aborted) this.#leadership.abort(notLeader(reason))
  }

  /** Best effort: saves the next leader from waiting for the lease to expire. */
  async #release(): Promise<void> {
    const { lease: ref, identity, log, clock } = this.#options
    try {
      const current = await this.#client.get(leases, ref)
      if (current && isHeldBy(current, identity)) {
        await this.#client.replace(leases, toReleasedLease(current, clock.now()))
      }
    } catch (error) {
      log.warn({ lease: ref.name, message: getErrorMessage(error) }, 'failed to release lease')
    }
  }
}

function notLeader(reason: string): ApiError {
  return new ApiError({ status: 0, reason: 'NotLeader', message: `write rejected: ${reason}` })
}
