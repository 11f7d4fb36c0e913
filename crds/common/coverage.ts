// How many nodes a metric covers, and the one way to say so. The missing nodes may be those on which the model fails.
import * as z from 'zod'

export const Coverage = z
  .object({
    nodes: z.int().min(0).describe('Nodes that contributed samples to the metrics.'),
    eligible: z.int().min(0).describe('Nodes that matched the campaign, also those that it did not ask.'),
  })
  .optional()
  .describe('Set if the metrics do not cover all eligible nodes. Older hubs never set it.')
export type Coverage = z.output<typeof Coverage>

export const CoverageColumn = z
  .string()
  .max(32)
  .optional()
  .describe('COVERAGE column: nodes that METRIC covers, out of the eligible ones. Omitted if it covers all.')

/** Returns fields to spread into an object that has no undefined values. */
export const withCoverage = (coverage: Coverage): { coverage?: NonNullable<Coverage> } =>
  coverage ? { coverage } : {}

export const withCoverageColumn = (coverage: Coverage): { metricCoverage?: string } =>
  coverage ? { metricCoverage: `${coverage.nodes}/${coverage.eligible}` } : {}

/** Such as "6 of 8 eligible nodes". `coverage` may also be the text of a COVERAGE column. */
export function formatCoverage(coverage: NonNullable<Coverage> | string): string {
  const share = typeof coverage === 'string' ? coverage : `${coverage.nodes} of ${coverage.eligible}`
  return `${share} eligible nodes`
}

/** Leaves the text of a metric as it is if the metric covers all nodes. */
export const appendCoverage = (text: string, coverage: Coverage | string): string =>
  coverage ? `${text} on ${formatCoverage(coverage)}` : text

/** The columns of an export. */
export const toCoverageCells = (coverage: Coverage): Record<string, number | undefined> => ({
  coveredNodes: coverage?.nodes,
  eligibleNodes: coverage?.eligible,
})
