// The steps of a campaign that differ between hub and edge controller: starting, opening a round and handling a commit.
// The hub compiles, opens the operator's planned round and merges. An edge controller receives all three results from
// the hub.
import type { AttemptRecord } from '../store/records.ts'
import type { Campaign } from './campaign.ts'
import type { Round } from './round.ts'

export interface Stages {
  /**
   * Called before every pass. Persists the campaign's start record, or its failure, when due. The runner retries if
   * this rejects.
   */
  prepare(campaign: Campaign): Promise<void>
  /** The attempt to open now, if any. Called again under the campaign's lock. */
  attemptToOpen(campaign: Campaign, nowMs: number): AttemptRecord | undefined
  /**
   * Processes a committed round. Returns true once the round has a result or the campaign has failed. Returns false if
   * other code will supply the result and call `changed`.
   */
  afterCommit(campaign: Campaign, round: Round): Promise<boolean>
}
