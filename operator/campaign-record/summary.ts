// What the operator caches of a CampaignRecord: less than a kilobyte instead of up to 128 KiB.
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { KEEP_ANNOTATION } from '#crds/common/names.ts'
import { resourceType, type KubeObject } from '../kube/types.ts'
import { campaignRecords, type CampaignRecordResource } from '../runtime/custom-resources.ts'

export interface RecordSummary extends KubeObject, Pick<CampaignRecordSpec, 'formatVersion' | 'outcome'> {
  readonly campaign: string
  readonly model: string | undefined
  readonly endedMs: number
  readonly hasRounds: boolean
  readonly isKept: boolean
}

export const recordSummaries = resourceType<RecordSummary>(campaignRecords)

/** The informer's transform, which receives whole records. */
export function summarizeRecord(record: KubeObject): RecordSummary {
  const { apiVersion, kind, metadata, spec } = record as CampaignRecordResource
  const { name, namespace, uid, resourceVersion, ownerReferences, deletionTimestamp } = metadata
  return {
    apiVersion,
    kind,
    formatVersion: spec.formatVersion,
    outcome: spec.outcome,
    metadata: { name, namespace, uid, resourceVersion, ownerReferences, deletionTimestamp },
    campaign: spec.campaign.name,
    model: spec.campaign.model,
    endedMs: Date.parse(spec.endedAt ?? spec.updatedAt),
    hasRounds: spec.rounds.length > 0,
    isKept: metadata.annotations?.[KEEP_ANNOTATION] === 'true',
  }
}
