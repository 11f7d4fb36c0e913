// The expected processor time of each test file. The times only help to order and select files, so old ones do no harm.
// `make test-all` writes a newer expected-times.json into .tributary/test-results.
import recorded from './expected-times.json' with { type: 'json' }
import { getSuiteName } from './suites.ts'
import type { FileRun } from './worker.ts'

/** Cheaper files are not recorded. */
const MIN_SECONDS = 5

export function getExpectedSeconds(file: string): number {
  return (recorded as Record<string, number>)[file] ?? (getSuiteName(file) === 'unit' ? 1 : 3)
}

export function formatExpectedTimes(runs: readonly FileRun[]): string {
  const entries = runs
    .filter(({ processorSeconds }) => processorSeconds >= MIN_SECONDS)
    .toSorted((a, b) => (a.file < b.file ? -1 : 1))
    .map(({ file, processorSeconds }) => [file, Math.round(processorSeconds)])
  return `${JSON.stringify(Object.fromEntries(entries), undefined, 2)}\n`
}
