// Follows a campaign's status to tell afterwards why it paused and why devices were not asked.
import { isPauseReason } from '#crds/federated-round/participants.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'

interface Pause {
  readonly reason: string
  /** Of the first such pause. */
  readonly message: string
  count: number
  seconds: number
}

interface Exclusion {
  readonly reason: string
  /** The most devices in any one round. */
  readonly most: number
  readonly example: { readonly node: string; readonly message: string } | undefined
}

export interface PlanningSummary {
  readonly pauses: readonly Readonly<Pause>[]
  readonly exclusions: readonly Exclusion[]
}

/** The operator polls the nodes' charge far more often, which would make a day of waiting take long to simulate. */
const CHARGE_POLL_MS = 300_000
const MAX_PAUSE_DAYS = 60

function findPause({ status }: FederatedRoundResource): { reason: string; message: string } | undefined {
  return status?.conditions?.find(({ type, reason }) => type === 'Ready' && isPauseReason(reason))
}

export function stretchPause(campaign: FederatedRoundResource, requeueAfterMs: number): number {
  const awaitsCharge = findPause(campaign)?.reason === 'LowCharge' && !campaign.spec.activeDeadlineSeconds
  return awaitsCharge ? Math.max(requeueAfterMs, CHARGE_POLL_MS) : requeueAfterMs
}

export class PlanningLog {
  readonly #now: () => number
  readonly #pauses = new Map<string, Pause>()
  readonly #exclusions = new Map<string, Exclusion>()
  #attempt = ''
  #current: { readonly pause: Pause; readonly seenMs: number; readonly sinceMs: number } | undefined

  constructor(now: () => number) {
    this.#now = now
  }

  /** Throws if a pause has no end in sight. */
  add(campaign: FederatedRoundResource): void {
    const { round = 0, attempt = 0 } = campaign.status ?? {}
    // Later in an attempt, the status tells who could not be asked if another one began.
    if (this.#attempt !== `${round}/${attempt}` && round > 0) this.#addExclusions(campaign)
    this.#attempt = `${round}/${attempt}`
    this.#addPause(campaign)
  }

  #addExclusions({ status }: FederatedRoundResource): void {
    for (const [reason, count] of Object.entries(status?.excluded ?? {})) {
      // This concerns only the next round.
      if (reason === 'OutsideWindow') continue
      const known = this.#exclusions.get(reason)
      const example = known?.example ?? status?.participants?.find((node) => node.reason === reason)
      this.#exclusions.set(reason, { reason, most: Math.max(count, known?.most ?? 0), example })
    }
  }

  /** Undefined if the campaign never paused and could ask every device. */
  summarize(): PlanningSummary | undefined {
    if (this.#pauses.size + this.#exclusions.size === 0) return undefined
    return { pauses: [...this.#pauses.values()], exclusions: [...this.#exclusions.values()] }
  }

  #addPause(campaign: FederatedRoundResource): void {
    const before = this.#current
    const found = findPause(campaign)
    const nowMs = this.#now()
    if (before) before.pause.seconds += (nowMs - before.seenMs) / 1000
    this.#current = undefined
    if (!found) return
    const { reason, message } = found
    const pause = this.#pauses.get(reason) ?? { reason, message, count: 0, seconds: 0 }
    if (pause !== before?.pause) pause.count += 1
    this.#pauses.set(reason, pause)
    const sinceMs = before?.sinceMs ?? nowMs
    this.#current = { pause, seenMs: nowMs, sinceMs }
    if (nowMs - sinceMs < MAX_PAUSE_DAYS * 86_400_000) return
    const name = JSON.stringify(campaign.metadata.name)
    throw new Error(
      `FederatedRound ${name} has waited ${MAX_PAUSE_DAYS} days of virtual time for one round; change its ` +
        `spec.participants, or startTime or the batteries in fleet.yaml: ${reason}: ${message}`,
    )
  }
}
