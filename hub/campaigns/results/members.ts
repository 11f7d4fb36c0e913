// Notices when masked integers are summed over other groups than in the round before. Histograms hardly change between
// rounds, so the difference of two such sums comes close to the histograms of the nodes that joined or left.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { listSums } from '#federation/coordinator/merging/merging.ts'
import { getProtection } from '#federation/coordinator/plan/protection.ts'
import type { ResultsRecord } from '#federation/coordinator/store/results.ts'
import { findNewestResults } from '#federation/coordinator/summary/finished-rounds.ts'
import { computeDigest } from '#util/digest.ts'

/** Each round's results carry the finding forward, so that it outlasts the round's records and a restart. */
export function trackMembers(campaign: Campaign, round: Round): Pick<ResultsRecord, 'members'> {
  if (!getProtection(campaign.plan).maskedSums) return {}
  const earlier = findNewestResults(campaign)?.members
  if (earlier?.changedIn !== undefined) return { members: earlier }
  const groups = listSums(campaign, round).map(({ record }) =>
    record.members
      .map(({ node }) => node)
      .sort()
      .join(),
  )
  const digest = computeDigest(Buffer.from(JSON.stringify(groups.sort())))
  return { members: { digest, ...(earlier && earlier.digest !== digest && { changedIn: round.number }) } }
}
