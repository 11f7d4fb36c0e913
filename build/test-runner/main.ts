// Runs the selected checks and tests, continuing after failures. Exits with 0 only if some test passed and none failed.
import { globSync, mkdirSync, writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { readChange, type Selection, selectChanged } from './changed.ts'
import { type Job, runJobs } from './jobs.ts'
import { readMachineSeconds } from './processor-time.ts'
import { formatReport, formatTimes, RESULTS, sumTallies, title } from './report.ts'
import { formatSlowest } from './slowest.ts'
import { getSuiteName, isSlow, SUITES } from './suites.ts'
import { exitCode } from './tally.ts'
import { runTestFiles } from './test-files.ts'

const { values, positionals } = parseArgs({
  options: {
    check: { type: 'string', multiple: true, default: [] },
    path: { type: 'string' },
    since: { type: 'string' },
    minutes: { type: 'string' },
    'skip-slow': { type: 'boolean', default: false },
  },
  allowPositionals: true,
})
const known: readonly string[] = SUITES.map(({ name }) => name)
const unknown = positionals.filter((name) => !known.includes(name))
if (unknown.length > 0)
  throw new Error(`unknown suite ${unknown.join(', ')}: expected one of ${known.join(', ')}`)

const startMs = performance.now()
const startSeconds = readMachineSeconds()
mkdirSync(RESULTS, { recursive: true })
const { files, checks, note } = select(positionals.length > 0 ? positionals : known)

const parts = await runJobs([
  ...listSetUp(files),
  ...checks.map((words): Job => ({ stage: 'checks', argv: ['make', '--assume-old=deps', ...words] })),
])
const isSetUp = parts.every(({ stage, tally }) => stage !== 'set-up' || tally.failed === 0)
if (!isSetUp) process.stdout.write('The tests did not run, because their set-up failed.\n')
else if (files.length > 0) {
  const result = await runTestFiles(files)
  parts.push(...result.parts)
  process.stdout.write(title('slowest tests') + formatSlowest(result.tests))
}
writeFileSync(`${RESULTS}/times.txt`, formatTimes(parts))
process.stdout.write(note)
const seconds = (performance.now() - startMs) / 1000
process.stdout.write(formatReport(parts, { seconds, processorSeconds: readMachineSeconds() - startSeconds }))
// A change can affect nothing at all.
process.exitCode = parts.length === 0 && values.since !== undefined ? 0 : exitCode(sumTallies(parts))

function select(suites: readonly string[]): Selection & { note: string } {
  const { path, since } = values
  const matching = listTestFiles(suites, path)
  const skipped = values['skip-slow'] && path === undefined ? matching.filter(isSlow) : []
  const chosen = matching.filter((file) => !skipped.includes(file))
  // Without this check, the tests of a whole suite could go missing unnoticed.
  const empty = suites.find((suite) => !chosen.some((file) => getSuiteName(file) === suite))
  if (path === undefined && empty !== undefined) throw new Error(`the suite ${empty} has no test file`)
  const all = { files: chosen, checks: path === undefined ? values.check.map((check) => [check]) : [] }
  if (since !== undefined) return selectChanged(all, readChange(since), parseMinutes())
  const notRun = `Slow test files that were not run: ${skipped.length}. make test-all runs them too.\n`
  return { ...all, note: skipped.length > 0 ? title('selection') + notRun : '' }
}

function parseMinutes(): number {
  const minutes = Number(values.minutes)
  if (!(minutes > 0)) throw new Error(`MINUTES is "${values.minutes ?? ''}": expected a positive number`)
  return minutes
}

function listTestFiles(suites: readonly string[], path: string | undefined): string[] {
  const all = globSync('**/*.test.ts', { exclude: ['node_modules/**', 'dist/**'] })
  const chosen = all.filter((file) => suites.includes(getSuiteName(file)) && file.includes(path ?? ''))
  if (chosen.length === 0) throw new Error(`no test file of ${suites.join(', ')} matches ${path ?? ''}`)
  return chosen
}

function listSetUp(chosen: readonly string[]): Job[] {
  const suites = SUITES.filter(({ name }) => chosen.some((file) => getSuiteName(file) === name))
  const scripts = new Set(suites.flatMap(({ setUp }) => setUp))
  return [...scripts].map((script) => ({ stage: 'set-up', argv: ['node', ...script.split(' ')] }))
}
