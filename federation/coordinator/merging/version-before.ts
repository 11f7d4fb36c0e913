// Where the hub rounds parameters, each round's are a small difference from those of the round before. The last round's become a version:
// they are a small difference from the version that agents have.
import { isRounded } from '#federation/tensors/configuration.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { isLastRound } from '../plan/plans.ts'
import type { BlobReference } from '../store/blobs.ts'
import type { VersionRecord } from '../store/records.ts'
import type { Origin } from './deltas.ts'

/** The newest version that the campaign has published; undefined before the first. */
export type Published = Pick<VersionRecord, 'digest' | 'round'> | undefined

/** What the parameters of a merged round are rounded against. */
export function originOf(campaign: Campaign, { number, attempt }: Round, published: Published): Origin {
  const { uid, plan, rounds, download } = campaign
  const before = versionBefore(campaign, published)?.parameters
  const becomesVersion = isRounded(download) && isLastRound(plan, number)
  if (!becomesVersion || !before || before.digest === attempt.base.digest)
    return { campaign: uid, attempt, earlier: rounds.get(number - 1)?.result?.deltas ?? [] }
  return { campaign: uid, attempt: { ...attempt, base: before }, earlier: [] }
}

/**
 * How the parameters of a round came from the version before. A campaign that ends early, as by `until`, takes a difference for each round;
 * undefined where these are more than an exact difference, which takes at least half.
 */
export function roundingOf(
  campaign: Campaign,
  { result }: Pick<Round, 'result'>,
  published: Published,
): VersionRecord['rounding'] {
  const { start, download } = campaign
  const before = versionBefore(campaign, published)
  if (!start || !before || !result || !isRounded(download)) return undefined
  const first = result.deltas.findIndex(({ baseDigest }) => baseDigest === before.parameters.digest)
  const deltas = result.deltas.slice(0, first + 1).map(({ blob }) => blob)
  const bytes = deltas.reduce((sum, { size }) => sum + size, 0)
  if (first < 0 || 2 * bytes > result.parameters.size) return undefined
  return { baseDigest: before.digest, manifest: start.graphs.manifest, deltas: deltas.reverse() }
}

function versionBefore(
  { start, rounds }: Campaign,
  published: Published,
): { readonly digest: string; readonly parameters: BlobReference } | undefined {
  // Adapters are no tensors of a version: rounding all that they learnt at once would cost accuracy, and save no byte.
  if (start?.graphs.base) return undefined
  const digest = published?.digest ?? start?.baseDigest
  const parameters = published ? rounds.get(published.round)?.result?.parameters : start?.parameters
  return digest !== undefined && parameters ? { digest, parameters } : undefined
}
