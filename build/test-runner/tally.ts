// Counts test results. Load failures, errors outside a test, crashes and empty runs all fail the run.
import { z } from 'zod'

export interface Tally {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
}

export const EMPTY_TALLY: Tally = { passed: 0, failed: 0, skipped: 0 }
export const ONE_FAILURE: Tally = { ...EMPTY_TALLY, failed: 1 }

const Report = z.object({
  testResults: z.array(
    z.object({ status: z.string(), assertionResults: z.array(z.object({ status: z.string() })) }),
  ),
})

const NamedReport = z.object({ testResults: z.array(z.looseObject({ name: z.string() })) })

/** Returns the part of the report that belongs to one test file. */
export function selectFile(report: unknown, file: string): unknown {
  return { testResults: NamedReport.parse(report).testResults.filter(({ name }) => name === file) }
}

export function add(a: Tally, b: Tally): Tally {
  return { passed: a.passed + b.passed, failed: a.failed + b.failed, skipped: a.skipped + b.skipped }
}

export function tallyReport(report: unknown, exitCode: number): Tally {
  const files = Report.safeParse(report)
  if (!files.success) return ONE_FAILURE
  const counted = files.data.testResults.map(tallyFile).reduce(add, EMPTY_TALLY)
  return exitCode !== 0 && counted.failed === 0 ? add(counted, ONE_FAILURE) : counted
}

function tallyFile(file: z.infer<typeof Report>['testResults'][number]): Tally {
  const count = (...statuses: string[]): number =>
    file.assertionResults.filter(({ status }) => statuses.includes(status)).length
  const passed = count('passed')
  const failed = count('failed')
  const skipped = file.assertionResults.length - passed - failed
  const brokenOutsideTests = file.status === 'failed' && failed === 0
  return { passed, failed: brokenOutsideTests ? 1 : failed, skipped }
}

export function formatTally({ passed, failed, skipped }: Tally): string {
  return `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`
}

export function exitCode({ passed, failed }: Tally): number {
  return failed === 0 && passed > 0 ? 0 : 1
}
