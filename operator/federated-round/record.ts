// The record that the hub keeps of a campaign under its namespace, name and spec. Pure. It has the UID of the FederatedRound and, once that
// is complete, its result. It is made from the status alone, so it can be written again after the hub lost it.
import { z } from 'zod'
import { FederatedRoundStatus } from '#crds/federated-round.ts'
import { digestOf } from '#federation/wire/digest.ts'
import type { CampaignIdentity } from '#federation/wire/generated/tributary.ts'
import type { FederatedRound } from '#operator/objects.ts'
import { once } from '#operator/once.ts'
import { toSortedJson } from '#operator/sorted-json.ts'

/** Without the parts that name nodes or grow with the data: a record has a size limit. */
export const Result = FederatedRoundStatus.pick({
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
