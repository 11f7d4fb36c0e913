// How many nodes a metric covers, and the one way to say so. The missing nodes may be those on which the model fails.
// The dashboard's pages import this file, so it must not load zod, whose test for eval violates their security policy.

export type Coverage = { nodes: number; eligible: number } | undefined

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
