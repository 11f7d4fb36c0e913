// spec.retraining of an EdgeModel. Retraining copies a campaign, because a finished campaign cannot restart.
import * as z from 'zod'
import { CronSchedule } from '../common/cron.ts'
import { TimeZone } from '../device-profile/data-time.ts'
import { ObjectName } from '../common/kubernetes.ts'
import { rule, seconds, validations } from '../common/rules.ts'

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
            "Percentage of serving nodes that must have drifted. A node has drifted if its predictions differ from those in the version's first period.",
          ),
        periodSeconds: seconds(60, 2_678_400)
          .optional()
          .describe(
            'Length of the periods that are compared. A period lasts longer until it has 1,000 predictions on the node. A change starts a new first period. Default: 86400.',
          ),
        limit: z
          .number()
          .gt(0)
          .max(100)
          .optional()
          .describe(
            'Population stability index above which a node has drifted. Chance alone reaches up to 0.05, and more if consecutive predictions are alike. Default: 0.2.',
          ),
      })
      .optional()
      .describe('Starts a copy when predictions drift, at most once per period. ONNX only.'),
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
    nextTime: z.iso.datetime().optional().describe('When the schedule starts the next campaign.'),
    driftedNodes: z
      .int()
      .min(0)
      .optional()
      .describe(
        "Nodes whose predictions differ from the version's first period. Set only with spec.retraining.drift.",
      ),
    last: z
      .object({
        time: z.iso.datetime().describe('Time it was created or skipped.'),
        federatedRound: z.string().max(63).optional().describe('Name of the copy; omitted if skipped.'),
        message: z.string().max(512).describe('Why it was created or skipped.'),
      })
      .optional()
      .describe('The last campaign that retraining created or skipped.'),
  })
  .describe('State of automatic retraining. Set only with spec.retraining.')
export type RetrainingStatus = z.output<typeof RetrainingStatus>
