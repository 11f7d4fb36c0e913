// Runs the selected suites, continuing after failures. Exits with 0 only if some test passed and none failed.
import { globSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { runCommand } from './command.ts'
import {
  CHECK_LIMIT_MINUTES,
  CHECKS,
  PREPARE_LIMIT_MINUTES,
  STAGES,
  type SuiteName,
  SUITES,
  type VitestSuite,
} from './suites.ts'
import { formatFailures, type Failure } from './failures.ts'
import { formatSlowest, extractDurations, type TimedTest } from './slowest.ts'
import { add, exitCode, EMPTY_TALLY, ONE_FAILURE, formatTally, tallyReport, type Tally } from './tally.ts'

const RESULTS = '.tributary/test-results'

interface Outcome {
  readonly suite: string
  readonly tally: Tally
  readonly failures: readonly Failure[]
  readonly times: readonly TimedTest[]
  readonly seconds: number
}

type SuiteResult = Omit<Outcome, 'suite' | 'seconds'>

interface RunMode {
  readonly lowPriority: boolean
  readonly onOutput: ((text: Buffer) => void) | undefined
}

const { values, positionals } = parseArgs({
  options: { check: { type: 'string', multiple: true, default: [] }, path: { type: 'string' } },
  allowPositionals: true,
})
const known: readonly string[] = [CHECKS, ...SUITES.map(({ name }) => name)]
const unknown = positionals.filter((name) => !known.includes(name))
if (unknown.length > 0)
  throw new Error(`unknown suite ${unknown.join(', ')}: expected one of ${known.join(', ')}`)

mkdirSync(RESULTS, { recursive: true })
const outcomes: Outcome[] = []
for (const stage of STAGES) {
  const [suites, background] = [stage.suites.filter(isChosen), stage.background.filter(isChosen)]
  // A suite that runs alone inherits the terminal. Background suites buffer their output until they finish.
  const show = (text: Buffer): void => void process.stdout.write(text)
  const isAlone = suites.length === 0 || background.length === 0
  const foreground: RunMode = { lowPriority: false, onOutput: isAlone ? undefined : show }
  await Promise.all([
    runSequentially(suites, foreground),
    isAlone ? runSequentially(background, foreground) : runInBackground(background),
  ])
}
printReport(outcomes)

function isChosen(name: SuiteName): boolean {
  if (positionals.length > 0 && !positionals.includes(name)) return false
  const suite = SUITES.find((each) => each.name === name)
  return suite ? hasFiles(suite) : values.path === undefined
}

/** Without a path filter, an empty suite still runs and fails. This reveals tests that have gone missing. */
function hasFiles({ files }: VitestSuite): boolean {
  const path = values.path
  if (path === undefined) return true
  return globSync(files, { exclude: ['node_modules/**', '.tributary/**'] }).some((file) =>
    file.includes(path),
  )
}

async function runSequentially(names: readonly SuiteName[], mode: RunMode): Promise<void> {
  for (const name of names) {
    const startMs = performance.now()
    const suite = SUITES.find((each) => each.name === name)
    const result = suite ? await runVitest(suite, mode) : await runChecks(mode)
    outcomes.push({ suite: name, ...result, seconds: Math.round((performance.now() - startMs) / 1000) })
  }
}

async function runInBackground(names: readonly SuiteName[]): Promise<void> {
  for (const name of names) {
    const chunks: Buffer[] = []
    await runSequentially([name], { lowPriority: true, onOutput: (text) => void chunks.push(text) })
    process.stdout.write(Buffer.concat(chunks))
  }
}

/** Runs one check per CPU at a time, because each is single-threaded. */
async function runChecks({ lowPriority, onOutput }: RunMode): Promise<SuiteResult> {
  let tally = EMPTY_TALLY
  const failures: Failure[] = []
  const queue = [...values.check]
  const work = async (): Promise<void> => {
    for (let check = queue.shift(); check !== undefined; check = queue.shift()) {
      const chunks: Buffer[] = []
      const append = (text: Buffer): void => void chunks.push(text)
      const options = { limitMinutes: CHECK_LIMIT_MINUTES, lowPriority, onOutput: append }
      const code = await runCommand(['make', check], options)
      const verdict = `${check}: ${code === 0 ? 'passed' : 'FAILED'}\n`
      print(onOutput, Buffer.concat([Buffer.from(title(`make ${check}`)), ...chunks, Buffer.from(verdict)]))
      tally = add(tally, code === 0 ? { ...EMPTY_TALLY, passed: 1 } : ONE_FAILURE)
      const lastLines = Buffer.concat(chunks).toString().trim().split('\n').slice(-12).join('\n')
      if (code !== 0) failures.push({ test: `make ${check}`, reason: lastLines })
    }
  }
  await Promise.all(Array.from({ length: availableParallelism() }, work))
  return { tally, failures, times: [] }
}

async function runVitest({ name, prepare, limitMinutes }: VitestSuite, mode: RunMode): Promise<SuiteResult> {
  for (const script of prepare) {
    const command = `node ${script.join(' ')}`
    print(mode.onOutput, title(`preparing ${name} tests: ${command}`))
    const options = { ...mode, limitMinutes: PREPARE_LIMIT_MINUTES }
    if ((await runCommand([process.execPath, ...script], options)) !== 0) {
      const failure = { test: command, reason: 'see the output above' }
      return { tally: ONE_FAILURE, failures: [failure], times: [] }
    }
  }
  print(mode.onOutput, title(`${name} tests`))
  const [file, failuresFile] = [`${RESULTS}/${name}.json`, `${RESULTS}/${name}-failures.json`]
  for (const stale of [file, failuresFile]) rmSync(stale, { force: true })
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${file}`]
  reporters.push(`--reporter=${import.meta.dirname}/failures.ts`, `--outputFile.failures=${failuresFile}`)
  const chosen = values.path === undefined ? [] : ['--passWithNoTests', values.path]
  const argv = ['vitest', 'run', `--project=${name}`, ...reporters, ...chosen]
  const code = await runCommand(argv, { ...mode, limitMinutes })
  const result = readReport(file)
  const crash = { test: `${name} suite`, reason: 'vitest crashed or timed out before it wrote a report' }
  const failures = (readReport(failuresFile) as Failure[] | undefined) ?? [crash]
  return { tally: tallyReport(result, code), failures, times: extractDurations(result, process.cwd()) }
}

function readReport(file: string): unknown {
  try {
    return JSON.parse(readFileSync(file, 'utf8'))
  } catch {
    return undefined // vitest exited before writing a report
  }
}

function print(onOutput: RunMode['onOutput'], text: string | Buffer): void {
  if (onOutput) onOutput(Buffer.from(text))
  else process.stdout.write(text)
}

function title(text: string): string {
  return `\n=== ${text}\n`
}

function printReport(all: readonly Outcome[]): void {
  const failures = all.flatMap((outcome) => outcome.failures)
  const times = all.flatMap((outcome) => outcome.times)
  if (times.length > 0) process.stdout.write(title('slowest tests') + formatSlowest(times))
  if (failures.length > 0) process.stdout.write(title('failed') + formatFailures(failures))
  process.stdout.write(title('results'))
  for (const { suite, tally, seconds } of all) {
    process.stdout.write(`${suite.padEnd(9)} ${formatTally(tally)} in ${seconds} s\n`)
  }
  if (all.length === 0)
    process.stdout.write(`no test file in the selected suites matches ${values.path ?? ''}\n`)
  const total = all.map(({ tally }) => tally).reduce(add, EMPTY_TALLY)
  process.exitCode = exitCode(total)
  process.stdout.write(`${formatTally(total)}\n`)
}
