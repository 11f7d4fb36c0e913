// Where exported rounds are stored: URI/campaign_rounds/format=v1/namespace=NAMESPACE/dt=DAY/CAMPAIGN_UID_ROUND.jsonl.
// No key of a model export can contain "=", so no EdgeModel can write into the table, whatever its storageUri.

/** As for spec.publishTo. No segment can be `.` or `..`. */
export const ROUND_EXPORT_URI = /^s3:\/\/[a-z0-9][-a-z0-9.]*[a-z0-9](\/[a-zA-Z0-9_][-._a-zA-Z0-9]*)*$/

/** Increment when a column changes its type or meaning. That starts a new table; adding a column does not. */
export const ROW_FORMAT_VERSION = 1

interface Owner {
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

/** The UTC day on which a round completed. */
export function getDay({ completedAt }: { readonly completedAt: string }): string {
  return new Date(completedAt).toISOString().slice(0, 10)
}

/** The key of the file that begins with this round, below the storageUri. */
export function getFileKey(
  { namespace, name, uid }: Owner,
  first: { readonly round: number; readonly completedAt: string },
): string {
  const file = `${name}_${uid}_${String(first.round).padStart(7, '0')}.jsonl`
  return `campaign_rounds/format=v${ROW_FORMAT_VERSION}/namespace=${namespace}/dt=${getDay(first)}/${file}`
}
