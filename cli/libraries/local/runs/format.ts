// The stored form of a run: each campaign's CampaignRecord, with what a cluster would compute from its live objects.
// Writing passes through this schema too, so a field that it does not list never reaches the disk.
import * as z from 'zod'
import { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { type Finding, SEVERITIES } from '#insights/finding.ts'
import { FederationVerdict } from '#insights/verdict/verdict.ts'
import { formatVersion } from '#util/files/format-version.ts'

const text = z.string()

const Subject = z.object({
  kind: z.enum(['FederatedRound', 'EdgeModel', 'DeviceProfile', 'PrivacyBudget', 'Hub', 'Operator']),
  namespace: text,
  name: text,
})

/** Has no command, because commands address a cluster. */
const StoredFinding: z.ZodType<Finding> = z.object({
  id: text,
  object: Subject,
  severity: z.enum(SEVERITIES),
  reason: text,
  cause: text,
  detail: text.optional(),
  next: text,
  nodes: z.array(z.object({ reason: text, nodes: z.array(text), message: text })),
  affected: z.array(
    z.object({ object: Subject, reason: text, detail: text.optional(), next: text.optional() }),
  ),
})

/** The API server preserves the fields of the campaign's spec, but zod would drop them. */
const StoredRecord = CampaignRecordSpec.extend({
  campaign: CampaignRecordSpec.shape.campaign.extend({ spec: z.looseObject({}) }),
}) as z.ZodType<CampaignRecordSpec>

const KeptCampaign = z.object({
  namespace: text,
  record: StoredRecord,
  verdict: FederationVerdict.optional(),
  notice: text.optional(),
  findings: z.array(StoredFinding),
})
export type KeptCampaign = z.output<typeof KeptCampaign>

export const KeptRun = z.object({
  formatVersion,
  command: z.enum(['run', 'simulate']),
  campaigns: z.array(KeptCampaign).min(1),
})
export type KeptRun = z.output<typeof KeptRun>
