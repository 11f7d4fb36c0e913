// Lists the slowest tests across all suites.
import { z } from 'zod'

export interface TimedTest {
  readonly test: string
  readonly seconds: number
}

const MAX_SHOWN = 10

const Report = z.object({
  testResults: z.array(
    z.object({
      name: z.string(),
      assertionResults: z.array(z.object({ fullName: z.string(), duration: z.number().nullish() })),
    }),
  ),
})

/** Returns the duration of every test that ran. Empty if the report is missing. */
export function extractDurations(report: unknown, dir: string): TimedTest[] {
  const files = Report.safeParse(report)
  if (!files.success) return []
  return files.data.testResults.flatMap(({ name, assertionResults }) =>
    assertionResults.flatMap(({ fullName, duration }) =>
      typeof duration === 'number'
        ? [{ test: `${name.replace(`${dir}/`, '')}: ${fullName}`, seconds: duration / 1000 }]
        : [],
    ),
  )
}

export function formatSlowest(tests: readonly TimedTest[]): string {
  return tests
    .toSorted((a, b) => b.seconds - a.seconds)
    .slice(0, MAX_SHOWN)
    .map(({ test, seconds }) => `${seconds.toFixed(1).padStart(6)} s  ${test}\n`)
    .join('')
}
