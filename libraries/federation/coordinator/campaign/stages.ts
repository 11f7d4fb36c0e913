// The steps that differ between the hub and an edge controller. The hub compiles the graphs, opens the planned round
// and merges the updates. An edge controller only receives the results of these steps from the hub.
import type { AttemptRecord } from '../store/records.ts'
import type { Campaign } from './campaign.ts'
import type { Round } from './round.ts'

export interface Stages {
  /** Runs before every reconcile. Saves the start record, or the failure, once it is known. Errors are retried. */
  prepare(campaign: Campaign): Promise<void>
  /** The attempt to open now, if any. Called again under the campaign's lock. */
  attemptToOpen(campaign: Campaign, nowMs: number): AttemptRecord | undefined
  /** Returns true if the round has a result or the campaign failed. Otherwise, `changed()` is called later. */
  afterCommit(campaign: Campaign, round: Round): Promise<boolean>
  /** If false, the round stays open, and `changed()` is called later. */
  mayClose?(campaign: Campaign, round: Round): boolean
  /** Closes a round under the campaign's lock. If absent, the round closes without results. */
  close?(campaign: Campaign, round: Round, closedMs: number): Promise<void>
}
