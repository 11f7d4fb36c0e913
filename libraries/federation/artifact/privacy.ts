// What a version says about differential privacy: the guarantees of all campaigns in its ancestry, composed for each
// data set, and the ancestors that they do not cover.
import * as z from 'zod'

export const MAX_DATASETS = 32
export const MAX_UNPROTECTED = 8

const Guarantee = z.object({
  dataset: z.string().min(1).max(253),
  protects: z.enum(['Nodes', 'Rows']),
  epsilon: z.number().min(0),
  delta: z.number().gt(0),
  rounds: z.int().min(1),
})

const Ancestor = z.object({
  /** `<namespace>/<name>`. After a promotion, it differs from the version's own model. */
  model: z.string().max(507),
  version: z.int().min(1),
  /**
   * Trained: by a campaign without a guarantee. Imported: a file that may have been derived from the model's earlier
   * trained versions. Unknown: the hub has no record of its training.
   */
  reason: z.enum(['Trained', 'Imported', 'Unknown']),
})
export type UnprotectedAncestor = z.infer<typeof Ancestor>

/** What statuses and listings show. */
export const PrivacySummary = z.object({
  guarantees: z.array(Guarantee).max(MAX_DATASETS),
  /** The newest ones, which may include the version itself. Newest first. */
  unprotected: z.array(Ancestor).max(MAX_UNPROTECTED).optional(),
  /** Standard deviation of the noise in the version's metric. */
  metricError: z.number().min(0).optional(),
})
export type PrivacySummary = z.infer<typeof PrivacySummary>

/** The signed form. It needs no other record, so it survives promotion, pruning and recovery from the nodes. */
export const VersionPrivacy = PrivacySummary.extend({
  formatVersion: z.literal(1),
  /** `curve` has the Rényi divergence at each of the accountant's orders. Curves add up; epsilons would be looser. */
  guarantees: z.array(Guarantee.extend({ curve: z.array(z.number().min(0)).max(256) })).max(MAX_DATASETS),
})
export type VersionPrivacy = z.infer<typeof VersionPrivacy>

export function summarizePrivacy({ guarantees, unprotected, metricError }: VersionPrivacy): PrivacySummary {
  return {
    guarantees: guarantees.map(({ curve: _curve, ...guarantee }) => guarantee),
    ...(unprotected && { unprotected }),
    ...(metricError !== undefined && { metricError }),
  }
}
