// Summarizes failed tests at the end of the output, because often only the tail of a long log is read or kept.
import { stripVTControlCharacters } from 'node:util'
import { z } from 'zod'

/** A failed test and the first lines of its error. */
export interface Failure {
  readonly test: string
  readonly reason: string
}

const REASON_LINES = 4
const LINE_LENGTH = 200
/** Further failures usually share a cause, and would push the totals off the screen. */
const MAX_SHOWN = 10

/** The fields of vitest's JSON report that describe failures. */
const Report = z.object({
  testResults: z.array(
    z.object({
      name: z.string(),
      status: z.string(),
      message: z.string().default(''),
      assertionResults: z.array(
        z.object({
          status: z.string(),
          fullName: z.string(),
          failureMessages: z.array(z.string()).nullish(),
        }),
      ),
    }),
  ),
})

/** Returns the failed tests, and files that failed outside any test. Empty if the report is missing. */
export function extractFailures(report: unknown, folder: string): Failure[] {
  const files = Report.safeParse(report)
  return files.success ? files.data.testResults.flatMap((file) => extractFileFailures(file, folder)) : []
}

function extractFileFailures(file: z.infer<typeof Report>['testResults'][number], folder: string): Failure[] {
  const name = file.name.replace(`${folder}/`, '')
  const tests = file.assertionResults
    .filter(({ status }) => status === 'failed')
    .map(({ fullName, failureMessages }) => ({
      test: `${name}: ${fullName}`,
      reason: truncateMessage((failureMessages ?? []).join('\n')),
    }))
  if (tests.length > 0 || file.status !== 'failed') return tests
  return [{ test: name, reason: truncateMessage(file.message) }]
}

function truncateMessage(message: string): string {
  return stripVTControlCharacters(message)
    .split('\n')
    .filter((line) => line.trim() !== '')
    .slice(0, REASON_LINES)
    .map((line) => line.slice(0, LINE_LENGTH))
    .join('\n')
}

/** Formats each failure with its error indented below it. */
export function formatFailures(failures: readonly Failure[]): string {
  const lines = failures
    .slice(0, MAX_SHOWN)
    .flatMap(({ test, reason }) => [test, ...reason.split('\n').map((line) => `    ${line}`)])
  const left = failures.length - MAX_SHOWN
  return [...lines, ...(left > 0 ? [`and ${left} more`] : [])].map((line) => `${line}\n`).join('')
}
