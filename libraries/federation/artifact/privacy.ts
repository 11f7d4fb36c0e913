// What a version says about differential privacy: the guarantees of all campaigns in its ancestry, composed for each
// data set and unit, and the ancestors that they do not cover.
import * as z from 'zod'

export const MAX_DATASETS = 32
export const MAX_UNPROTECTED = 8

const Guarantee = z.object({
  dataset: z.string().min(1).max(253),
  protects: z.enum(['Nodes', 'Rows', 'Groups']),
  groupBy: z.array(z.string().max(256)).min(1).max(8).optional(),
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
   * trained versions. OtherUnit: its guarantee and an ancestor's do not cover each other's training. Unknown: the hub
   * has no record of its training.
   */
  reason: z.enum(['Trained', 'Imported', 'OtherUnit', 'Unknown']),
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

/** `curve` has the Rényi divergence at each of the accountant's orders. Curves add up; epsilons would be looser. */
const Guarantees = z.array(Guarantee.extend({ curve: z.array(z.number().min(0)).max(256) })).max(MAX_DATASETS)

/** The signed form. It needs no other record, so it survives promotion, pruning and recovery from the nodes. */
export const VersionPrivacy = PrivacySummary.extend({
  formatVersion: z.literal(1),
  guarantees: Guarantees,
  /** The guarantees for groups, and the list that replaces `unprotected`. See `packPrivacy`. */
  groups: z.object({ guarantees: Guarantees, unprotected: PrivacySummary.shape.unprotected }).optional(),
})
export type VersionPrivacy = z.infer<typeof VersionPrivacy>

export type PrivacyStatement = Omit<VersionPrivacy, 'formatVersion' | 'groups'>

/**
 * Releases 0.3.0 and 0.4.0 know no groups, and their hubs cannot load a record with a new value or format. So all that
 * concerns groups is under a key that they drop, and what they keep says that the version's history is unknown. That
 * is also true of whatever such a hub signs again or trains further.
 */
export function packPrivacy(
  statement: PrivacyStatement,
  own: Omit<UnprotectedAncestor, 'reason'>,
): VersionPrivacy {
  const { guarantees, unprotected } = statement
  const grouped = guarantees.filter(({ protects }) => protects === 'Groups')
  if (grouped.length === 0 && !unprotected?.some(({ reason }) => reason === 'OtherUnit'))
    return { formatVersion: 1, ...statement }
  return {
    formatVersion: 1,
    ...statement,
    guarantees: guarantees.filter((each) => !grouped.includes(each)),
    unprotected: [{ ...own, reason: 'Unknown' }],
    groups: { guarantees: grouped, ...(unprotected && { unprotected }) },
  }
}

export function unpackPrivacy({ groups, ...privacy }: VersionPrivacy): PrivacyStatement {
  if (!groups) return privacy
  const guarantees = [...privacy.guarantees, ...groups.guarantees]
  return { ...privacy, guarantees, unprotected: groups.unprotected }
}

export function summarizePrivacy(privacy: VersionPrivacy): PrivacySummary {
  const { guarantees, unprotected, metricError } = unpackPrivacy(privacy)
  return {
    guarantees: guarantees.map(({ curve: _curve, ...guarantee }) => guarantee),
    ...(unprotected && { unprotected }),
    ...(metricError !== undefined && { metricError }),
  }
}
