// spec.publishAnyway and status.comparison of a FederatedRound: how a result compares with the version that it replaces.
import * as z from 'zod'
import { count, Metrics } from './results.ts'

export const PublishAnyway = z
  .boolean()
  .describe(
    'If true, a result is published although it is clearly worse than the version that the campaign started from, or fails evaluators.mustImprove. You can set it after the campaign has ended. It has no effect once the EdgeModel has a newer version, and retrainings do not inherit it.',
  )

export const ComparisonStatus = z
  .object({
    round: count('The round that was compared.'),
    nodes: count(
      'Number of nodes that evaluated both models on the same samples. 0 if no comparison exists.',
    ),
    samples: count('Number of these samples. Omitted under `privacy`.').optional(),
    metrics: Metrics.optional().describe("Metrics of the round's model."),
    base: Metrics.optional().describe('Metrics of the version that the campaign started from.'),
    worseMetric: z
      .string()
      .max(63)
      .optional()
      .describe('Set if the round is clearly worse: the metric that shows it.'),
    message: z.string().max(512).optional().describe('Why no comparison exists, or what it leaves out.'),
  })
  .describe(
    "Compares the campaign's result so far with the version that it started from, on the participants' held-out samples. A clearly worse result is not published.",
  )
export type ComparisonStatus = z.output<typeof ComparisonStatus>
