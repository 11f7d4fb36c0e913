// The version marker of stored formats. A missing marker means version 1. Writers omit the marker for version 1, so
// existing records keep their bytes and digests. Readers reject higher versions, which they would misread.
import * as z from 'zod'

/** The error message for data that a newer release wrote. Non-JSON formats use it too. */
export function describeNewerFormat(found: number, supported = 1): string {
  return `format version ${found} was written by a newer release of Tributary; this one reads version ${supported}. Upgrade it`
}

/** The optional `formatVersion` field of a JSON record: `z.object({ formatVersion, ... })`. */
export const formatVersion = z
  .int()
  .min(1)
  .max(1, { error: ({ input }) => describeNewerFormat(Number(input)) })
  .optional()
