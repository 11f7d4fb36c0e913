// The fields that say how many nodes a metric covers.
import * as z from 'zod'

export const Coverage = z
  .object({
    nodes: z.int().min(0).describe('Nodes that contributed samples to the metrics.'),
    eligible: z.int().min(0).describe('Nodes that match the campaign, even if it never asked them.'),
  })
  .optional()
  .describe('How many nodes the metrics cover. Omitted if they cover all. Older hubs never set it.')

export const CoverageColumn = z
  .string()
  .max(32)
  .optional()
  .describe('COVERAGE column: nodes that METRIC covers, out of all eligible nodes. Omitted if it covers all.')
