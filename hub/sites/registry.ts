// The sites that the operator has admitted. An admission is not stored and soon expires, so a deleted Site loses its
// access within a minute, even if the operator is down or the hub was restored from a backup.
import { setMaxListeners } from 'node:events'
import { RequestError } from '#federation/coordinator/errors.ts'
import { type SiteAssignment, peekDocument } from '#federation/sites/documents.ts'
import type { SitePlan, SiteState } from '#federation/wire/generated/tributary.ts'
import { type WallClock, wakeAfter } from '#util/clock.ts'

const ADMISSION_MS = 50_000
/** An operator that has just connected admits all its Sites within this time. */
const CATCH_UP_MS = 20_000

const OPERATOR_DOWN =
  "the center's operator is down or starting, so the hub cannot tell whether the site is admitted"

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
  #operators = 0
  /** Since when the operator has been admitting its Sites without a break. */
  #informedSinceMs = Infinity

  constructor(clock: WallClock) {
    this.#clock = clock
  }

  get(name: string): AdmittedSite | undefined {
    return this.#sites.get(name)
  }

  apply(plan: SitePlan): void {
    const { name, publicKey, namespaces } = plan
    this.#informedSinceMs = Math.min(this.#informedSinceMs, this.#clock.now())
    const before = this.get(name)?.plan
    if (before?.publicKey !== publicKey || before.namespaces.join() !== namespaces.join())
      this.#revoke(name, `the center has ${publicKey === '' ? 'revoked' : 'changed'} Site ${name}`)
    if (publicKey === '') return
    const site = this.get(name) ?? new AdmittedSite(plan, this.#clock.now())
    this.#sites.set(name, site)
    this.trust = plan.trust
    site.plan = plan
    site.assignments = peekDocument('orders', plan.orders)?.assignments ?? []
    site.cancelExpiry()
    site.cancelExpiry = wakeAfter(this.#clock, ADMISSION_MS, () => {
      this.#informedSinceMs = Infinity
      this.#revoke(name, OPERATOR_DOWN)
    })
  }

  /** Call the result when the operator's stream ends. */
  addOperator(): () => void {
    if (this.#operators++ === 0) this.#informedSinceMs = this.#clock.now()
    return () => {
      this.#operators -= 1
    }
  }

  /** The answer is the same for every name and key, so that nobody learns which sites exist. */
  explainUnknown(what: string): string {
    const isInformed = this.#operators > 0 && this.#clock.now() - this.#informedSinceMs >= CATCH_UP_MS
    return isInformed
      ? `the center has no ${what}: it has not applied the site's manifest, or has revoked the site`
      : OPERATOR_DOWN
  }

  getState(name: string): SiteState {
    const nowMs = this.#clock.now()
    const { session, silentSinceMs = nowMs, report = '' } = this.get(name) ?? {}
    return { connected: session !== undefined, silentMs: session ? 0 : nowMs - silentSinceMs, report }
  }

  stop(): void {
    for (const site of this.#sites.values()) site.cancelExpiry()
  }

  #revoke(name: string, detail: string): void {
    const site = this.get(name)
    this.#sites.delete(name)
    site?.cancelExpiry()
    site?.access.abort(notAdmitted(detail))
  }
}

export function notAdmitted(detail: string): RequestError {
  return new RequestError('unauthenticated', 'SiteUnknown', detail)
}
