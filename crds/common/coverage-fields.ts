// The fields that say how many nodes a metric covers.
import * as z from 'zod'

export const Coverage = z
  .object({
    nodes: z.int().min(0).describe('Nodes that contributed samples to the metrics.'),
    eligible: z.int().min(0).describe('Nodes that matched the campaign, also those that it did not ask.'),
  })
  .optional()
  .describe('Set if the metrics do not cover all eligible nodes. Older hubs never set it.')

export const CoverageColumn = z
  .string()
  .max(32)
  .optional()
  .describe('COVERAGE column: nodes that METRIC covers, out of the eligible ones. Omitted if it covers all.')
