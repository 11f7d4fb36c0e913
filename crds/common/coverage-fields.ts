// The fields that say how many nodes a metric covers.
import * as z from 'zod'

export const Coverage = z
  .object({
    nodes: z.int().min(0).describe('Nodes that contributed samples to the metrics.'),
    eligible: z.int().min(0).describe('Nodes that match the campaign, whether selected or not.'),
  })
  .optional()
  .describe('How many nodes the metrics cover. Omitted if they cover all.')

export const CoverageColumn = z
  .string()
  .max(32)
  .optional()
  .describe('COVERAGE column: 3/4 means that METRIC comes from 3 of 4 eligible nodes. Omitted if from all.')
