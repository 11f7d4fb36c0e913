// The hub stores one completion record per namespace, name and spec. The record has the campaign's UID and, after
// completion, its result. It derives from the status alone, so the operator can rewrite a lost record.
import * as z from 'zod'
import { type FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { tryParseJson } from '#util/attempt.ts'
import { computeDigest } from '#util/digest.ts'
import type { CampaignIdentity } from '#federation/wire/generated/tributary.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import { memoize } from '#util/memoize.ts'
import { toSortedJson } from '#util/sorted-json.ts'
import { EvaluatorsStatus } from '#crds/federated-round/evaluators.ts'
import { withOldDefaults } from '#crds/federated-round/old-defaults.ts'

/** Excludes fields that list nodes or grow with the data, because records have a size limit. */
export const Result = FederatedRoundStatus.pick({
  round: true,
  roundProgress: true,
  attempt: true,
  updates: true,
  updatesProgress: true,
  metric: true,
  metricName: true,
  metricCoverage: true,
  modelVersion: true,
  baseVersion: true,
  history: true,
  publishedRound: true,
  best: true,
  heldOutChangedIn: true,
  initial: true,
  record: true,
  privacy: true,
} as const).extend({ evaluators: EvaluatorsStatus.omit({ notes: true, skipped: true }).optional() })
export type CampaignResult = z.output<typeof Result>

/** A result that this release cannot parse still marks the campaign as complete. */
const CompletionRecord = z.object({ uid: z.string(), result: Result.catch({}).optional() })
export type CompletionRecord = z.output<typeof CompletionRecord>

/**
 * Excludes the fields that users toggle and that do not affect what is trained. With the old defaults, a manifest
 * finds the record that an earlier release has stored for it.
 */
const digestSpec = memoize((spec: FederatedRoundSpec): string =>
  computeDigest(
    Buffer.from(toSortedJson({ ...withOldDefaults(spec), suspend: undefined, publishAnyway: undefined })),
  ),
)

export function identifyCampaign({
  namespace,
  name,
  spec,
  written = spec,
}: FederatedRound): CampaignIdentity {
  return { namespace, name, specDigest: digestSpec(written) }
}

/** Returns undefined if the text is empty or invalid. */
export function parseRecord(text: string): CompletionRecord | undefined {
  return CompletionRecord.safeParse(tryParseJson(text)).data
}
