// Maintains existing records: links them to their EdgeModel, ends those whose campaign has vanished, and prunes.
import { getRecordName } from '#crds/campaign-record/identity.ts'
import type { ObjectRef } from '../kube/types.ts'
import { campaignRecords, federatedRounds, type FederatedRoundResource } from '../runtime/custom-resources.ts'
import type { RecorderContext } from './recorder.ts'
import type { RecordSummary } from './summary.ts'

export async function maintainRecord(context: RecorderContext, ref: ObjectRef): Promise<void> {
  const { records, writer } = context
  const record = records.get(ref)
  if (!record || record.metadata.deletionTimestamp !== undefined) return
  if (writer.findNewOwners(record.metadata, record.model)) await writer.adopt(ref)
  if (record.outcome === 'Running' && !(await hasCampaign(context, record))) await writer.close(ref)
}

/** Confirms an absence with the API server, because the cache may be stale. */
async function hasCampaign({ campaigns, client }: RecorderContext, record: RecordSummary): Promise<boolean> {
  const ref = { namespace: record.metadata.namespace, name: record.campaign }
  const isOwn = (campaign: FederatedRoundResource | undefined): boolean =>
    campaign !== undefined && getRecordName(campaign) === record.metadata.name
  return isOwn(campaigns.get(ref)) || isOwn(await client.get(federatedRounds, ref))
}

/**
 * Deletes one model's records beyond the limit: first those without a round, then those that ended first. Groups by
 * the model's name, not by owner, so that records which are restored before their models are not pruned as one group.
 * @param model the name is empty for the campaigns without a model
 */
export async function pruneRecords(context: RecorderContext, model: ObjectRef, limit: number): Promise<void> {
  const { client, records, models, events, log } = context
  const ranked = records
    .list((each) => each.metadata.namespace === model.namespace && (each.model ?? '') === model.name)
    .filter(({ outcome, metadata }) => outcome !== 'Running' && metadata.deletionTimestamp === undefined)
    .filter(({ isKept }) => !isKept)
    .sort(
      (a, b) =>
        Number(b.hasRounds) - Number(a.hasRounds) ||
        b.endedMs - a.endedMs ||
        (a.metadata.name < b.metadata.name ? 1 : -1),
    )
  for (const { metadata } of ranked.slice(limit)) {
    const { namespace, name, uid, resourceVersion } = metadata
    if (!(await client.delete(campaignRecords, { namespace, name }, { uid, resourceVersion }))) continue
    log.info({ namespace, name, limit }, 'pruned a CampaignRecord')
    const note = `deleted CampaignRecord ${name}: operator.campaignRecordLimit is ${limit}`
    const owner = models.get(model)
    if (owner) events.record(owner, { type: 'Normal', reason: 'RecordPruned', note })
  }
}
