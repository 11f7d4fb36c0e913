import * as z from 'zod'

/** For the status of a campaign and of a version. */
export const ProtectedColumns = z
  .array(z.string().max(256))
  .max(8)
  .optional()
  .describe('With Groups, the columns that identify a protected group.')
