// Settings and statistics of a chaos run.
import type { Behavior } from './behavior.ts'
import type { KillCounts } from './process-faults.ts'
import type { Ledger } from './ledger.ts'
import type { Finding } from './oracle.ts'

export interface ChaosSettings {
  readonly seed: string
  readonly participants: number
  /** Number of edge controllers, one per zone. With 0, all participants connect directly to the hub. */
  readonly controllers: number
  readonly rounds: number
  /** The hub and the controllers each get this many random kills per round. Targeted kills are additional. */
  readonly killsPerRound: number
  /** Speed factor of the hub's clock (default 1). A faster clock makes nodes fail over to the hub sooner. */
  readonly hubClockSpeed?: number
  /** Overrides the default behavior weights. */
  readonly behaviors?: Record<Behavior, number>
  readonly preloads?: { readonly hub?: readonly URL[]; readonly controller?: readonly URL[] }
}

export interface ChaosResult {
  readonly findings: readonly { readonly round: number; readonly finding: Finding | string }[]
  readonly counts: ChaosCounts
}

export interface ChaosCounts extends KillCounts {
  rounds: number
  /** Updates whose upload was started. */
  updates: number
  acknowledged: number
  /** Updates that were sent but never acknowledged. */
  unanswered: number
  /** Unacknowledged updates that were merged anyway. */
  unansweredCounted: number
  refused: number
  neverSent: number
  /** Updates merged as part of an edge controller's sum. */
  throughControllers: number
  resets: number
  mutes: number
  holds: number
  delays: number
  connections: number
}

export const ZERO_COUNTS: ChaosCounts = {
  rounds: 0,
  updates: 0,
  acknowledged: 0,
  unanswered: 0,
  unansweredCounted: 0,
  refused: 0,
  neverSent: 0,
  throughControllers: 0,
  hubKills: 0,
  controllerKills: 0,
  replacements: 0,
  resets: 0,
  mutes: 0,
  holds: 0,
  delays: 0,
  connections: 0,
}

/** @param counted participants whose update was merged in this round */
export function addRound(counts: ChaosCounts, { entries }: Ledger, counted: ReadonlySet<number>): void {
  counts.rounds += 1
  entries.forEach(({ sent, acknowledged, owed, refused }, participant) => {
    const wasAnswered = owed || acknowledged.size > 0
    const unanswered = sent.size > 0 && !wasAnswered
    counts.updates += sent.size
    counts.acknowledged += Number(wasAnswered)
    counts.refused += refused.size
    counts.unanswered += Number(unanswered)
    counts.unansweredCounted += Number(unanswered && counted.has(participant))
    counts.neverSent += Number(sent.size === 0)
  })
}
