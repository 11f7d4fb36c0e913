// Validates an agent's report of its loaded models. Every field is bounded, so no agent can bloat the hub's volume or
// its responses to the operator.
import * as z from 'zod'
import type { AgentReport } from '#federation/wire/generated/tributary.ts'
import { parseRequest } from '#federation/coordinator/errors.ts'

const MAX_MODELS = 256
const MAX_NAME_LENGTH = 253
const MAX_REASON_LENGTH = 64
const MAX_MESSAGE_LENGTH = 512
const MAX_COUNTS = 8

const name = z.string().min(1).max(MAX_NAME_LENGTH)

const PredictionCount = z
  .object({
    version: z.int().min(1),
    metric: z.string().regex(/^[a-z][A-Za-z0-9]{0,62}$/, 'is not a valid metric name'),
    bad: z.int().min(0),
    total: z.int().min(0),
  })
  .refine(({ bad, total }) => bad <= total, 'bad must not exceed total')

const time = z.int().min(0)

const reason = z
  .string()
  .regex(/^([A-Z][A-Za-z0-9]*)?$/, 'must be CamelCase or empty')
  .max(MAX_REASON_LENGTH)

/** A message is informational, so truncate it instead of rejecting the whole report. */
const message = z.string().transform((text) => text.slice(0, MAX_MESSAGE_LENGTH))

const ServedModel = z.object({
  namespace: name,
  name,
  version: z.int().min(0),
  digest: z.string().regex(/^(sha256:[0-9a-f]{64})?$/, 'must be sha256:<64 hex> or empty'),
  failureReason: reason,
  failureMessage: message,
  failedVersion: z.int().min(0),
  details: z
    .object({
      counts: z.array(PredictionCount).max(MAX_COUNTS),
      heldSinceUnixMs: time,
      preparedVersion: z.int().min(0),
      floorUnixMs: time,
      drift: z.number().min(0).optional(),
      personal: z.object({ round: z.int().min(0), reason, message }).optional(),
      threads: z.int().min(1).optional(),
    })
    .optional(),
})

const Report = z.object({
  softwareVersion: z.string().max(MAX_NAME_LENGTH),
  models: z.array(ServedModel).max(MAX_MODELS),
  power: z.object({ onMains: z.boolean(), chargePercent: z.int().min(0).max(100).optional() }).optional(),
})
type ValidAgentReport = z.infer<typeof Report>

export function validateAgentReport(report: AgentReport): ValidAgentReport {
  return parseRequest(Report, report, 'ReportInvalid', 'agent report')
}
