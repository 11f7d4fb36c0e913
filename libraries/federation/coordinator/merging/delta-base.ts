// Chooses the base of a quantized delta, which is normally the previous round. The final round is published as a model
// version, so its delta is based on the previous version. Agents already have that version.
import { getPlanType } from '#federation/campaign-types.ts'
import { isQuantized } from '#federation/codecs/configuration.ts'
import { hasCorrection } from '#federation/revision.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { isLastRound, parseTraining } from '../plan/plan.ts'
import type { BlobReference } from '../store/blobs.ts'
import type { VersionRecord } from '../store/records.ts'
import type { DeltaBase } from './deltas.ts'

/** The newest version that the campaign has published; undefined before the first. */
export type Published = Pick<VersionRecord, 'digest' | 'round'> | undefined

export function chooseDeltaBase(
  campaign: Campaign,
  { number, attempt }: Round,
  published: Published,
): DeltaBase {
  const { uid, plan, rounds, download } = campaign
  const before = getPreviousVersion(campaign, published)?.parameters
  const becomesVersion = isQuantized(download) && isLastRound(plan, number)
  const seed = hasCorrection(plan, 'repeatableDownloads') ? plan.training.local.seed : uid
  if (!becomesVersion || !before || before.digest === attempt.base.digest)
    return { seed, attempt, earlier: rounds.get(number - 1)?.result?.deltas ?? [] }
  return { seed, attempt: { ...attempt, base: before }, earlier: [] }
}

/**
 * The quantized deltas from the previous version to this round (several if the campaign stopped early). Undefined if
 * they exceed half the parameter size, because a lossless delta may then be smaller.
 */
export function findDeltaChain(
  campaign: Campaign,
  { result }: Pick<Round, 'result'>,
  published: Published,
): VersionRecord['rounding'] {
  const { start, download } = campaign
  const before = getPreviousVersion(campaign, published)
  if (!start || !before || !result || !isQuantized(download)) return undefined
  const first = result.deltas.findIndex(({ baseDigest }) => baseDigest === before.parameters.digest)
  const deltas = result.deltas.slice(0, first + 1).map(({ blob }) => blob)
  const bytes = deltas.reduce((sum, { size }) => sum + size, 0)
  if (first < 0 || 2 * bytes > result.parameters.size) return undefined
  return { baseDigest: before.digest, manifest: start.graphs.manifest, deltas: deltas.reverse() }
}

function getPreviousVersion(
  { start, rounds, plan }: Campaign,
  published: Published,
): { readonly digest: string; readonly parameters: BlobReference } | undefined {
  // Versions do not contain adapters. One delta across all adapter rounds would lose accuracy and save nothing.
  if (start?.graphs.base && getPlanType(plan).allows.adapters && parseTraining(plan.training).adapters)
    return undefined
  const digest = published?.digest ?? start?.baseDigest
  const parameters = published ? rounds.get(published.round)?.result?.parameters : start?.parameters
  return digest !== undefined && parameters ? { digest, parameters } : undefined
}
