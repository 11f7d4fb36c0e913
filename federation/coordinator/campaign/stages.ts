// The steps that differ between hub and edge controller. The hub compiles the graphs, opens the planned round and
// merges; an edge controller receives all three results from the hub.
import type { AttemptRecord } from '../store/records.ts'
import type { Campaign } from './campaign.ts'
import type { Round } from './round.ts'

export interface Stages {
  /** Called before every reconcile. Persists the start record, or the failure, when due. Retried if it rejects. */
  prepare(campaign: Campaign): Promise<void>
  /** The attempt to open now, if any. Called again under the campaign's lock. */
  attemptToOpen(campaign: Campaign, nowMs: number): AttemptRecord | undefined
  /** True once the round has a result or the campaign failed. False if the result arrives later, via `changed`. */
  afterCommit(campaign: Campaign, round: Round): Promise<boolean>
}
