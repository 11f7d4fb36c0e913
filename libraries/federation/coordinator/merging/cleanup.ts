// Deletes merged updates and obsolete partial uploads. An update is stored under the round it was trained from, next to
// updates that may be merged later.
import type { Campaign } from '../campaign/campaign.ts'
import type { SpareFiles } from '../store/spare-files.ts'
import { listSums } from './merging.ts'
import type { Round } from '../campaign/round.ts'
import { uploadPath } from '../campaign/update-files.ts'

/** Call after the round's result is persisted. Idempotent. */
export async function dropMergedBytes(campaign: Campaign, merged: Round, spares: SpareFiles): Promise<void> {
  const { lateRule, rounds } = campaign
  if (!lateRule) return merged.dropUpdateBytes(spares)
  await dropCommittedBytes(campaign, withRetainedUpdates(campaign, merged), spares)
  // Updates to these rounds would be too stale for the next merge.
  const outdated = [...rounds.values()].filter(
    ({ number }) => number + lateRule.maxStaleness <= merged.number,
  )
  for (const round of outdated) await round.dropUpdateBytes(spares)
}

/** Deletes the files of a commit's updates and keeps the round's other updates. Idempotent. */
export async function dropCommittedBytes(
  campaign: Campaign,
  committed: Pick<Round, 'number' | 'commit'>,
  spares: SpareFiles,
): Promise<void> {
  const { number, commit } = committed
  for (const { participant, digest, trainedFrom = number, through } of commit?.updates ?? []) {
    if (through !== undefined) continue
    await spares.discard(uploadPath(campaign.roundDirectory(trainedFrom), participant, digest))
  }
  for (const { path } of listSums(campaign, committed)) await spares.discard(path)
}

/** Skips updates whose training round has been deleted, because their files were deleted with that round. */
function withRetainedUpdates(
  { rounds }: Campaign,
  { number, commit }: Round,
): Pick<Round, 'number' | 'commit'> {
  const updates = commit?.updates.filter(({ trainedFrom = number }) => rounds.has(trainedFrom))
  return { number, commit: commit && { ...commit, updates: updates ?? [] } }
}
