// The sites that the operator has admitted. An admission is not stored and soon expires, so a deleted Site loses its
// access within a minute, even if the operator is down or the hub was restored from a backup.
import { setMaxListeners } from 'node:events'
import { RequestError } from '#federation/coordinator/errors.ts'
import { type SiteAssignment, peekDocument } from '#federation/sites/documents.ts'
import type { SitePlan, SiteState } from '#federation/wire/generated/tributary.ts'
import { type WallClock, wakeAfter } from '#util/clock.ts'

const ADMISSION_MS = 50_000

export class AdmittedSite {
  plan: SitePlan
  assignments: readonly SiteAssignment[] = []
  report = ''
  /** The open stream. */
  session: object | undefined
  silentSinceMs: number
  cancelExpiry = (): void => undefined
  readonly access = new AbortController()

  constructor(plan: SitePlan, nowMs: number) {
    this.plan = plan
    this.silentSinceMs = nowMs
    // Every open call of the site listens.
    setMaxListeners(0, this.access.signal)
  }
}

export class SiteRegistry {
  /** The newest trust document; empty until a site is admitted. */
  trust = ''
  readonly #sites = new Map<string, AdmittedSite>()
  readonly #clock: WallClock

  constructor(clock: WallClock) {
    this.#clock = clock
  }

  get(name: string): AdmittedSite | undefined {
    return this.#sites.get(name)
  }

  apply(plan: SitePlan): void {
    const { name, publicKey, namespaces } = plan
    const before = this.get(name)?.plan
    if (before?.publicKey !== publicKey || before.namespaces.join() !== namespaces.join()) this.#revoke(name)
    if (publicKey === '') return
    const site = this.get(name) ?? new AdmittedSite(plan, this.#clock.now())
    this.#sites.set(name, site)
    this.trust = plan.trust
    site.plan = plan
    site.assignments = peekDocument('orders', plan.orders)?.assignments ?? []
    site.cancelExpiry()
    site.cancelExpiry = wakeAfter(this.#clock, ADMISSION_MS, () => this.#revoke(name))
  }

  getState(name: string): SiteState {
    const nowMs = this.#clock.now()
    const { session, silentSinceMs = nowMs, report = '' } = this.get(name) ?? {}
    return { connected: session !== undefined, silentMs: session ? 0 : nowMs - silentSinceMs, report }
  }

  stop(): void {
    for (const site of this.#sites.values()) site.cancelExpiry()
  }

  #revoke(name: string): void {
    const site = this.get(name)
    this.#sites.delete(name)
    site?.cancelExpiry()
    site?.access.abort(notAdmitted(name))
  }
}

/** The answer is the same for a wrong key, so that nobody learns which sites exist. */
export function notAdmitted(name: string): RequestError {
  const detail = `the center has no Site ${name} with this key, or its operator is down`
  return new RequestError('unauthenticated', 'SiteUnknown', detail)
}
