// Runs test files in one vitest process, and collects the result and the processor time of each.
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tryCall } from '#util/attempt.ts'
import { runCommand } from './command.ts'
import { formatExpectedTimes } from './expected-times.ts'
import type { Failure } from './failures.ts'
import { type Part, RESULTS, sumSeconds } from './report.ts'
import { extractDurations, type TimedTest } from './slowest.ts'
import { getSuiteName, isSlow } from './suites.ts'
import { EMPTY_TALLY, ONE_FAILURE, selectFile, tallyReport } from './tally.ts'
import { FILE_RUNS, type FileRun } from './worker.ts'

/** Time limits of a whole run. CI kills a run without slow files after 90 minutes, so we must report a hang sooner. */
const LIMIT_MINUTES = { withoutSlow: 85, withSlow: 180 }
const REPORT = `${RESULTS}/tests.json`
const FAILURES = `${RESULTS}/failures.json`
const RUNS = `${RESULTS}/files.jsonl`

export async function runTestFiles(files: readonly string[]): Promise<{ parts: Part[]; tests: TimedTest[] }> {
  for (const stale of [REPORT, FAILURES]) rmSync(stale, { force: true })
  writeFileSync(RUNS, '')
  const argv = [
    ...['vitest', 'run', '--reporter=default', '--reporter=json', `--outputFile.json=${REPORT}`],
    ...[`--reporter=${import.meta.dirname}/failures.ts`, `--outputFile.failures=${FAILURES}`],
    ...files,
  ]
  const startMs = performance.now()
  const limitMinutes = files.some(isSlow) ? LIMIT_MINUTES.withSlow : LIMIT_MINUTES.withoutSlow
  const result = await runCommand(argv, { limitMinutes, environment: { [FILE_RUNS]: RUNS } })
  const lines = readFileSync(RUNS, 'utf8').split('\n').filter(Boolean)
  const runs = lines.map((line) => JSON.parse(line) as FileRun)
  writeFileSync(`${RESULTS}/expected-times.json`, formatExpectedTimes(runs))
  const report = readJson(REPORT)
  const parts = runs.map((run) => toPart(run, report))
  const crash = { test: 'vitest', reason: 'it crashed or timed out before it wrote a report' }
  const missing = files.filter((file) => !runs.some((run) => run.file === file))
  // Vitest also fails for an error outside any test, such as an unhandled rejection.
  const isUnexplained =
    (result.code !== 0 || missing.length > 0) && parts.every(({ tally }) => tally.failed === 0)
  const vitest: Part = {
    stage: 'vitest',
    name: 'vitest',
    seconds: (performance.now() - startMs) / 1000,
    processorSeconds: result.processorSeconds - sumSeconds(parts),
    tally: isUnexplained ? ONE_FAILURE : EMPTY_TALLY,
    failures: [...((readJson(FAILURES) as Failure[] | undefined) ?? [crash]), ...describeMissing(missing)],
  }
  return { parts: [...parts, vitest], tests: extractDurations(report, process.cwd()) }
}

function toPart({ file, seconds, processorSeconds, death }: FileRun, report: unknown): Part {
  const tally =
    report === undefined
      ? EMPTY_TALLY
      : tallyReport(selectFile(report, `${process.cwd()}/${file}`), death ? 1 : 0)
  const failures = death ? [{ test: file, reason: death }] : []
  return { stage: getSuiteName(file), name: file, seconds, processorSeconds, tally, failures }
}

function describeMissing(files: readonly string[]): Failure[] {
  if (files.length === 0) return []
  return [{ test: `${files.length} test files did not finish`, reason: files.slice(0, 10).join('\n') }]
}

/** Returns undefined if vitest exited before it wrote the file. */
const readJson = (file: string): unknown => tryCall<unknown>(() => JSON.parse(readFileSync(file, 'utf8')))
