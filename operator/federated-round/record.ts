// The record that the hub keeps of a campaign under its namespace, name and spec. Pure. It has the UID of the FederatedRound and, once that
// is complete, its result. It is made from the status alone, so it can be written again after the hub lost it.
import { z } from 'zod'
import { FederatedRoundStatus } from '#crds/federated-round.ts'
import { digestOf } from '#federation/wire/digest.ts'
import { CampaignPlan, type CampaignIdentity } from '#federation/wire/generated/tributary.ts'
import { isTrue } from '#operator/conditions.ts'
import type { FederatedRound } from '#operator/objects.ts'
import { once } from '#operator/once.ts'
import type { Action, Observation } from './decision.ts'

/** Without the parts that name nodes or grow with the data: a record has a size limit. */
const Result = FederatedRoundStatus.pick({
  ...{ round: true, roundProgress: true, attempt: true, updates: true, updatesProgress: true },
  ...{ metric: true, metricName: true, modelVersion: true, baseVersion: true, history: true },
} as const)
export type CampaignResult = z.output<typeof Result>

/** A result that this release cannot read still says that the campaign is complete. */
const CampaignRecord = z.object({ uid: z.string(), result: Result.catch({}).optional() })
export type CampaignRecord = z.output<typeof CampaignRecord>

/** `suspend` does not count: it is switched by hand, and says nothing about what is trained. */
const digestSpec = once((spec: FederatedRound['spec']): string =>
  digestOf(Buffer.from(toSortedJson({ ...spec, suspend: undefined }))),
)

export function identifyCampaign({ namespace, name, spec }: FederatedRound): CampaignIdentity {
  return { namespace, name, specDigest: digestSpec(spec) }
}

/** Undefined for an empty or unreadable text. */
export function parseRecord(text: string): CampaignRecord | undefined {
  try {
    return CampaignRecord.parse(JSON.parse(text))
  } catch {
    return undefined
  }
}

/** Updates the hub's record if it differs from the status. A campaign that is not complete replaces the record of its predecessor too. */
export function updateRecord({ campaign, recorded }: Observation, status: FederatedRoundStatus): Action[] {
  if (!recorded) return []
  const result = isTrue(status.conditions, 'Complete') ? Result.catch({}).parse(status) : undefined
  const completion = toSortedJson({ uid: campaign.uid, result })
  if (completion === recorded.text) return []
  const plan = CampaignPlan.fromPartial({ uid: campaign.uid, ...identifyCampaign(campaign), completion })
  return [{ kind: 'recordCampaign', plan }]
}

/** The API server does not keep the order of keys. */
function toSortedJson(value: object): string {
  return JSON.stringify(value, (_key, entry: unknown) =>
    typeof entry !== 'object' || entry === null || Array.isArray(entry)
      ? entry
      : Object.fromEntries(Object.entries(entry).sort(([a], [b]) => (a < b ? -1 : 1))),
  )
}
