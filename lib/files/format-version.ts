// The version marker of stored formats. An absent marker means 1, and writers omit it while it is 1, so that records
// keep their bytes and digests. A reader rejects a higher version: it would misread the record.
import { z } from 'zod'

/** The error text for data of a newer release, also for formats that are not JSON. */
export function describeNewerFormat(found: number, supported = 1): string {
  return `format version ${found} was written by a newer release of Tributary; this one reads version ${supported}. Upgrade it`
}

/** The optional `formatVersion` field of a JSON record: `z.object({ formatVersion, ... })`. */
export const formatVersion = z
  .int()
  .min(1)
  .max(1, { error: ({ input }) => describeNewerFormat(Number(input)) })
  .optional()
