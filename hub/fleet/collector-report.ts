// Validates a collector's report on its sensors and actuators. Every field is bounded, so no collector can bloat the
// hub's memory or its responses to the operator.
import * as z from 'zod'
import { parseRequest } from '#federation/coordinator/errors.ts'
import { SkipCounts } from '#federation/wire/reports/data-report.ts'
import type { CollectorReport } from '#federation/wire/generated/tributary.ts'

const MAX_SOURCES = 16
const MAX_DATASETS = 32
const MAX_MESSAGE_LENGTH = 512

const count = z.int().min(0)
/** If this release cannot parse the skip counts, they are dropped and the rest of the report is accepted. */
const byReason = SkipCounts.catch({})

const commonFields = {
  name: z.string().min(1).max(63),
  problemReason: z
    .string()
    .regex(/^([A-Z][A-Za-z0-9]*)?$/, 'must be CamelCase or empty')
    .max(64),
  // The message is informational, so truncate it instead of rejecting the whole report.
  problemMessage: z.string().transform((text) => text.slice(0, MAX_MESSAGE_LENGTH)),
}

const Report = z.object({
  profile: z.string().regex(/^[A-Za-z0-9-]{1,64}$/, 'is not a valid DeviceProfile UID'),
  softwareVersion: z.string().transform((text) => text.slice(0, 64)),
  sensors: z
    .array(
      z.object({
        ...commonFields,
        devices: count,
        rows: count,
        refused: count,
        late: count,
        dropped: count,
        lastReadingUnixMs: z.number(),
        gaps: count.default(0),
        clockSteps: count.default(0),
        skipped: byReason,
        guessed: byReason,
      }),
    )
    .max(MAX_SOURCES),
  actuators: z
    .array(z.object({ ...commonFields, sent: count, failSafe: count, ignored: byReason }))
    .max(MAX_SOURCES),
  offers: z
    .object({
      models: z
        .array(z.object({ ...commonFields, name: z.string().min(1).max(253), version: count }))
        .max(MAX_SOURCES),
    })
    .optional(),
  reporting: z
    .object({
      datasets: z
        .array(z.object({ ...commonFields, name: z.string().min(1).max(253), model: z.string().max(253) }))
        .max(MAX_DATASETS),
    })
    .optional(),
})
export type ValidCollectorReport = z.infer<typeof Report>

export function validateCollectorReport(report: CollectorReport): ValidCollectorReport {
  return parseRequest(Report, report, 'ReportInvalid', 'collector report')
}
