// Schema of the reports in TRIBUTARY_COLLECTION.
import * as z from 'zod'

import { ModelUse } from '../predictions/settings.ts'

const Report = z.strictObject({
  dataset: z.string().min(1).max(253),
  ...ModelUse.shape,
  /** The actuators whose state belongs to the twins. */
  actuators: z.array(z.string()).max(16).default([]),
  intervalSeconds: z.int().min(0).default(0),
})
export type Report = z.infer<typeof Report>

export const ReportingSettings = z.strictObject({
  reports: z.array(Report).min(1).max(32),
  /** The share of the link that twins may use. */
  bytesPerSecond: z.number().min(1).optional(),
})
export type ReportingSettings = z.infer<typeof ReportingSettings>
