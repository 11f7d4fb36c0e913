// The steps that differ between hub and edge controller. The hub compiles the graphs, opens the planned round and
// merges; an edge controller receives all three results from the hub.
import type { AttemptRecord } from '../store/records.ts'
import type { Campaign } from './campaign.ts'
import type { Round } from './round.ts'

export interface Stages {
  /** Runs before every reconcile and persists the start record or the failure once known. Retried on error. */
  prepare(campaign: Campaign): Promise<void>
  /** The attempt to open now, if any. Called again under the campaign's lock. */
  attemptToOpen(campaign: Campaign, nowMs: number): AttemptRecord | undefined
  /** True if the round has a result or the campaign failed. If false, `changed` announces the result later. */
  afterCommit(campaign: Campaign, round: Round): Promise<boolean>
}
