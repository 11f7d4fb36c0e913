// The summary of one finished round. The hub logs one per round, and a CampaignRecord keeps a selection.
import * as z from 'zod'
import { MetricError, RoundClipping } from '../federated-round/privacy-status.ts'
import { Metrics } from '../federated-round/results.ts'

export const count = (description: string): z.ZodInt => z.int().min(0).describe(description)

export const Baseline = z.object({
  type: z.string().max(63).describe('MostFrequentClass, NoChange or Mean.'),
  metrics: Metrics.describe('Its metrics on the same samples.'),
})

export const Spread = z
  .array(
    z.object({
      metric: z.string().max(63).describe('Name of the metric.'),
      worst: z.number().describe('Value of the worst node.'),
      median: z.number().describe('Value of the median node.'),
      best: z.number().describe('Value of the best node.'),
    }),
  )
  .max(32)

/** A round that is known only from a FederatedRound's status has no start time, bytes, totals or spread. */
export const RecordedRound = z.object({
  round: z.int().min(1).describe('Round number, from 1.'),
  attempts: z.int().min(2).optional().describe('Attempts that the round took. Omitted for one.'),
  updates: count('Merged updates, or results if the task does not train.'),
  wanted: count('Selected nodes; with FedBuff, the buffer size.'),
  samples: count('Training samples behind the merged model; 0 if privacy withholds them.'),
  evaluations: count('Nodes whose evaluation is in the metrics.'),
  late: z
    .object({
      counted: count('Merged updates that were trained from an earlier round.'),
      dropped: count('Updates that were too late to count.'),
    })
    .optional()
    .describe('Late updates when the round completed. Omitted if there were none.'),
  metrics: Metrics.describe('Metrics of the merged model over the held-out samples.'),
  metricError: MetricError,
  clipping: RoundClipping.optional(),
  trainingLoss: z
    .number()
    .optional()
    .describe("Mean of the nodes' loss while training, weighted by samples."),
  spread: Spread.optional().describe('How metricName and best.metricName vary between the nodes.'),
  startedAt: z.iso.datetime().optional().describe("Start of the round's first attempt."),
  completedAt: z.iso.datetime().describe('Time the round completed.'),
  bytesUp: count('Size of the merged updates as the hub received them. A zone sum counts once.').optional(),
  bytesDown: count(
    "Bytes that the hub sent to the campaign's pods since the previous round. Unset if the hub restarted meanwhile.",
  ).optional(),
  totalBytesUp: count('Sum of bytesUp over all rounds so far, including thinned ones.').optional(),
  totalBytesDown: count('Sum of bytesDown over all rounds so far, including thinned ones.').optional(),
  totalSeconds: z
    .number()
    .min(0)
    .optional()
    .describe('Duration of all rounds so far, including thinned ones, without the time between rounds.'),
  partialTotals: z
    .boolean()
    .optional()
    .describe(
      'True if the totals are lower bounds, because the hub restarted or did not log earlier rounds.',
    ),
})
export type RecordedRound = z.output<typeof RecordedRound>

/** In the hub's log, a round has its baseline and the spread of every metric. */
export const LoggedRound = RecordedRound.extend({ baseline: Baseline.optional() })
export type LoggedRound = z.output<typeof LoggedRound>

/** Stored rounds have 0 where `privacy` withholds the count. Exports must not present that as a count. */
export const getKnownSamples = ({ samples }: Pick<RecordedRound, 'samples'>): number | undefined =>
  samples === 0 ? undefined : samples
