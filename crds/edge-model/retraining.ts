// spec.retraining of an EdgeModel. Retraining copies a campaign, because a finished campaign cannot restart.
import * as z from 'zod'
import { CronSchedule } from '../common/cron.ts'
import { TimeZone } from '../device-profile/data-time.ts'
import { ObjectName } from '../common/kubernetes.ts'
import { rule, validations } from '../common/rules.ts'

export const Retraining = z
  .object({
    federatedRoundRef: z
      .object({ name: ObjectName.describe('Name of the FederatedRound.') })
      .describe(
        'The campaign to copy, in the same namespace. It must train this EdgeModel. Copies use its current spec and are never suspended.',
      ),
    schedule: CronSchedule.optional().describe(
      'When to start a copy, in CronJob syntax: five fields, or a descriptor such as @daily. A run is skipped while another campaign of the model is unfinished.',
    ),
    timeZone: TimeZone.default('UTC').describe('IANA time zone of the schedule, such as Europe/Vienna.'),
    drift: z
      .object({
        nodesPercent: z
          .int()
          .min(1)
          .max(100)
          .describe(
            "Percentage of serving nodes whose predictions must differ from the version's first day. Only days with 1,000 predictions on a node count.",
          ),
      })
      .optional()
      .describe('Starts a copy when predictions drift, at most once a day. ONNX only.'),
  })
  .meta(
    validations(
      rule('has(self.schedule) || has(self.drift)', 'retraining requires schedule, drift or both'),
      rule("has(self.schedule) || self.timeZone == 'UTC'", 'requires schedule: set it, or remove timeZone', {
        fieldPath: '.timeZone',
        value: 'self.timeZone',
      }),
    ),
  )
  .describe('Retrains the model automatically. If unset, only user-created campaigns train it.')

export const RetrainingStatus = z
  .object({
    nextTime: z.iso.datetime().optional().describe('Time of the next scheduled copy.'),
    driftedNodes: z
      .int()
      .min(0)
      .optional()
      .describe(
        "Nodes whose predictions differ from the version's first day. Set only with spec.retraining.drift.",
      ),
    last: z
      .object({
        time: z.iso.datetime().describe('Time it was created or skipped.'),
        federatedRound: z.string().max(63).optional().describe('Name of the copy; omitted if skipped.'),
        message: z.string().max(512).describe('Why it was created or skipped.'),
      })
      .optional()
      .describe('The last copy.'),
  })
  .describe('State of automatic retraining. Set only with spec.retraining.')
export type RetrainingStatus = z.output<typeof RetrainingStatus>
