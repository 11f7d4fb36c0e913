// Groups a round's updates into batches. Each batch goes to the hub as one sum. The first batch has the updates that
// were present when the round closed here. Later batches have late updates and updates from further attempts. A batch
// is persisted before it is offered, and is split only if the hub assigns its updates to different rounds.
// batches/<n>/commit.json lists the updates; batches/<n>/outgoing has the delivery state.
import { join } from 'node:path'

import { isOver } from '#federation/coordinator/placement.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { buildCommit } from '#federation/coordinator/campaign/commit.ts'
import type { CommittedRound } from '#federation/coordinator/merging/merging.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { listDirectory, readRecord, writeRecord } from '#util/files/records.ts'
import { CommitRecord } from '#federation/coordinator/store/records.ts'
import type { Member } from '#federation/wire/generated/tributary.ts'

import { OutgoingSum } from './outgoing-sum.ts'

export interface Batch extends CommittedRound {
  readonly directory: string
  readonly commit: CommitRecord
  readonly outgoing: OutgoingSum
}

/** Returns the round's batches, oldest first. Once the round has closed, unbatched updates form a new batch. */
export async function loadOrCreateBatches(campaign: Campaign, round: Round, nowMs: number): Promise<Batch[]> {
  const commits = await readCommits(round)
  const batched = new Set(commits.flatMap(({ updates }) => updates).map(({ participant }) => participant))
  const unbatched = [...round.updates.values()].filter(({ participant }) => !batched.has(participant))
  if (isOver(campaign, round) && unbatched.length > 0) {
    const commit = buildCommit(unbatched, nowMs)
    await writeRecord(join(getBatchDir(round, commits.length + 1), 'commit.json'), commit)
    commits.push(commit)
  }
  const { number, attempt } = round
  return commits.map((commit, index) => {
    const directory = getBatchDir(round, index + 1)
    return { number, attempt, directory, commit, outgoing: new OutgoingSum(join(directory, 'outgoing')) }
  })
}

/** Moves these nodes' updates to the next batch. Returns false instead if that would leave this batch empty. */
export async function deferToNextBatch(
  { directory, commit }: Batch,
  nodes: readonly string[],
): Promise<boolean> {
  const deferred = new Set(nodes)
  const updates = commit.updates.filter(({ participant }) => !deferred.has(participant))
  if (updates.length === 0) return false
  await writeRecord(join(directory, 'commit.json'), { ...commit, updates })
  return true
}

/** Lists the updates that the hub has not counted. Their order is fixed, so the offer's digest is stable. */
export function toMembers(
  { updates }: Pick<CommitRecord, 'updates'>,
  counted: ReadonlySet<string>,
): Member[] {
  return updates
    .filter(({ participant }) => !counted.has(participant))
    .map(({ participant: node, digest, samples, steps, loss, norm, seconds }) => ({
      node,
      digest,
      samples,
      steps,
      loss,
      norm,
      seconds,
    }))
}

async function readCommits(round: Round): Promise<CommitRecord[]> {
  const commits: CommitRecord[] = []
  const { length } = await listDirectory(join(round.directory, 'batches'))
  for (let batch = 1; batch <= length; batch++) {
    const commit = await readRecord(join(getBatchDir(round, batch), 'commit.json'), CommitRecord)
    if (commit) commits.push(commit)
  }
  return commits
}

function getBatchDir({ directory }: Round, batch: number): string {
  return join(directory, 'batches', String(batch))
}
