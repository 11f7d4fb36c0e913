// The chart's values for the metrics of objects, as the operator receives them.
import * as z from 'zod'

export const ObjectMetricsSettings = z.strictObject({
  maxObjects: z
    .int()
    .min(1)
    .max(2000)
    .default(200)
    .describe(
      'Number of campaigns, of models and of profiles that have metrics. Objects with a problem come first, and may exceed this limit tenfold.',
    ),
  campaignMetrics: z
    .boolean()
    .default(true)
    .describe(
      'If false, accuracy, loss and the other results of campaigns are omitted. Users of Prometheus see those of all namespaces.',
    ),
})
export type ObjectMetricsSettings = z.output<typeof ObjectMetricsSettings>
