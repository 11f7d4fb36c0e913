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
        "The FederatedRound that the operator copies for each retraining. It must be in the same namespace and train this EdgeModel. A copy gets the FederatedRound's current spec, but is not suspended even if the original is.",
      ),
    schedule: CronSchedule.optional().describe(
      'When to start a retraining, in CronJob syntax: five fields, or a descriptor such as @daily. The retraining is skipped if another campaign of the model is unfinished at that time.',
    ),
    timeZone: TimeZone.default('UTC').describe('IANA time zone of the schedule, such as Europe/Vienna.'),
    drift: z
      .object({
        nodesPercent: z
          .int()
          .min(1)
          .max(100)
          .describe(
            'Percentage of the serving nodes that must have drifted for a retraining to start. A node has drifted if its recent predictions are distributed differently than in its first period with the version.',
          ),
        periodSeconds: seconds(60, 2_678_400)
          .optional()
          .describe(
            'Length of a period. Each node compares the predictions of its latest period with those of its first period. A period is extended until the node has made 1,000 predictions in it. If you change the length, nodes start a new first period. Default: 86400.',
          ),
        limit: z
          .number()
          .gt(0)
          .max(100)
          .optional()
          .describe(
            'A node has drifted if its population stability index exceeds this limit. The index measures how much two distributions of predictions differ. Without any drift, it can reach 0.05 by chance, or more if consecutive predictions are alike. Default: 0.2.',
          ),
      })
      .optional()
      .describe('Retrains when predictions drift, at most once per periodSeconds. ONNX only.'),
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
      .describe('Number of nodes whose predictions have drifted. Set only with spec.retraining.drift.'),
    last: z
      .object({
        time: z.iso.datetime().describe('Time it was created or skipped.'),
        federatedRound: z.string().max(63).optional().describe("The campaign's name; omitted if skipped."),
        message: z.string().max(512).describe('Why it was created or skipped.'),
      })
      .optional()
      .describe('The last campaign that retraining created or skipped.'),
  })
  .describe('State of automatic retraining. Set only with spec.retraining.')
export type RetrainingStatus = z.output<typeof RetrainingStatus>
