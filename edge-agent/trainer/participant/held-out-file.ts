// Detects that a node's held-out samples have changed during a campaign, also across restarts of the pod.
import * as z from 'zod'

import { formatVersion } from '#util/files/format-version.ts'
import { tryReadRecord, writeRecord } from '#util/files/records.ts'

const HeldOutRecord = z.object({
  formatVersion,
  campaign: z.string(),
  /** Of the samples of the node's first evaluation. */
  digest: z.string(),
})

/** A corrupt file, or one of another campaign, counts as absent. The hub then still compares the sample counts. */
export async function hasHeldOutChanged(path: string, campaign: string, digest: string): Promise<boolean> {
  const record = await tryReadRecord(path, HeldOutRecord)
  if (record?.campaign === campaign) return record.digest !== digest
  await writeRecord(path, { formatVersion: 1, campaign, digest })
  return false
}
