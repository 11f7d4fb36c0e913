// The owner's approvals and denials. Each is a file that is named after a digest of what was shown.
import { join } from 'node:path'
import * as z from 'zod'
import { type SiteAssignment, type Terms, digestValue } from '#federation/sites/documents.ts'
import { digestHex } from '#util/digest.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'
import { type DatasetPolicy, type SitePolicy, getReaderSettings } from '../policy.ts'
import type { SitePaths } from '../state.ts'

const SiteDecision = z.object({
  formatVersion,
  isApproved: z.boolean(),
  reason: z.string().optional(),
  /** The decision is about the model of an actuator, and not about a campaign. */
  isAcceptance: z.boolean().optional(),
  time: z.string(),
  review: z.array(z.string()),
})
type SiteDecision = z.infer<typeof SiteDecision>

export const DECISION_ID = /^[0-9a-f]{32}$/

/**
 * Covers all terms but the rate limits, the purpose, and the files that the data set stands for. The ID is long, because
 * the center could otherwise find two campaigns that share it.
 */
export function getDecisionId(
  { namespace, uid, terms, purpose }: SiteAssignment,
  local: { model: string | undefined; dataset: DatasetPolicy; log?: DatasetPolicy | undefined },
  { approval }: Pick<SitePolicy, 'approval'>,
): string {
  const { bytesPerSecond: _up, downloadBytesPerSecond: _down, ...covered } = terms as Terms
  const place = [...listPlace(local.dataset), ...(local.log ? [{ log: listPlace(local.log) }] : [])]
  const scope = approval === 'EachCampaign' ? uid : ''
  return digestHex(
    digestValue([namespace, scope, covered, local.model, ...place, ...(purpose ? [{ purpose }] : [])]),
  ).slice(0, 32)
}

/** The data set's part of a decision ID. It omits newer settings if unset, so approvals from 0.4.0 stay valid. */
function listPlace(dataset: DatasetPolicy): unknown[] {
  const { path, files, labels, sensor } = dataset
  return [path, files, labels, ...Object.entries(getReaderSettings(dataset)), ...(sensor ? [{ sensor }] : [])]
}

export function readDecision({ decisions }: SitePaths, id: string): Promise<SiteDecision | undefined> {
  return readRecord(join(decisions, `${id}.json`), SiteDecision)
}

export function writeDecision({ decisions }: SitePaths, id: string, decision: SiteDecision): Promise<void> {
  return writeRecord(join(decisions, `${id}.json`), { ...decision, formatVersion: 1 })
}

/** An edit gives a campaign another ID. This mark keeps the policy from accepting it then without the owner. */
export const getDenialMark = ({ decisions }: SitePaths, uid: string): string =>
  join(decisions, `${uid}.denied`)
