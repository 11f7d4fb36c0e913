// A campaign is known from its FederatedRound, from its CampaignRecord, or from both.
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { getRecordName, shortenUid } from '#crds/campaign-record/identity.ts'
import type { Finding } from './finding.ts'
import type { Campaign, Metadata } from './snapshot.ts'
import type { FederationVerdict } from './verdict/verdict.ts'

export interface CampaignRecord {
  metadata: Metadata
  spec: CampaignRecordSpec
}

/** A run or a simulation that a campaign folder has kept. */
export interface KeptRunInfo {
  /** Counts the folder's runs from 1. */
  number: number
  command: 'run' | 'simulate'
  /** The diagnosis of the campaign when the run ended. */
  findings: Finding[]
  /** Warns that a simulated guarantee protects nothing. Show it wherever the results go. */
  notice?: string | undefined
}

/** At least one of `campaign` and `record` is set. */
export interface CampaignSource {
  campaign?: Campaign | undefined
  record?: CampaignRecord | undefined
  /** Only a local run or a simulation has its own. */
  verdict?: FederationVerdict | undefined
  run?: KeptRunInfo | undefined
}

export interface CampaignIdentity {
  namespace: string
  name: string
  /** The UID under which it ran, which a restore does not change. */
  uid: string
  /** RFC 3339. */
  createdAt: string
}

/** Returns the campaigns in their order, then the records whose campaign is gone. */
export function pairCampaigns(
  campaigns: readonly Campaign[],
  records: readonly CampaignRecord[],
): CampaignSource[] {
  const toKey = ({ namespace = '' }: Metadata, name: string): string => `${namespace}/${name}`
  const unpaired = new Map(records.map((record) => [toKey(record.metadata, record.metadata.name), record]))
  const live = campaigns.map((campaign) => {
    const key = toKey(campaign.metadata, getRecordName(campaign))
    const record = unpaired.get(key)
    unpaired.delete(key)
    return { campaign, record }
  })
  return [...live, ...[...unpaired.values()].map((record) => ({ record }))]
}

export function identifyCampaign({ campaign, record }: CampaignSource): CampaignIdentity {
  if (record) {
    const { name, uid, createdAt } = record.spec.campaign
    return { namespace: record.metadata.namespace ?? '', name, uid, createdAt }
  }
  const { namespace = '', name = '', uid = '', creationTimestamp = '' } = campaign?.metadata ?? {}
  return { namespace, name, uid, createdAt: creationTimestamp }
}

/** Tells campaigns of one name apart: NAME@UID, with a short UID, or NAME@RUN. */
export function formatReference(source: CampaignSource): string {
  const { name, uid } = identifyCampaign(source)
  return `${name}@${source.run?.number ?? shortenUid(uid)}`
}

/** The phase of a campaign that has only its record. The operator may not have closed that yet. */
export function getFinalPhase({ record, run }: CampaignSource): string {
  const outcome = record?.spec.outcome
  if (outcome === 'Completed' || outcome === 'Failed') return outcome
  return run ? 'Interrupted' : 'Deleted'
}
