// A vitest reporter that records all failures. They are printed last, because often only the tail of a log survives.
// Unlike vitest's JSON report, it includes assertion diffs, failed hooks and unhandled errors.
import { writeFileSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import type { Reporter, TestModule, Vitest } from 'vitest/node'

export interface Failure {
  readonly test: string
  readonly reason: string
}

interface ReportedError {
  readonly message: string
  readonly diff?: string | undefined
}

const MAX_REASON_LINES = 16
const MAX_LINE_LENGTH = 200

/** Writes the failures as JSON to the file given by `--outputFile.failures`. */
export default class FailureReporter implements Reporter {
  #file = ''

  onInit({ config }: Vitest): void {
    this.#file = (config.outputFile as { failures: string }).failures
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly ReportedError[]): void {
    const failures = [...modules.flatMap(listFailures), ...toFailures('unhandled error', unhandled)]
    writeFileSync(this.#file, JSON.stringify(failures))
  }
}

function listFailures(module: TestModule): Failure[] {
  const { relativeModuleId: file, children } = module
  return [
    ...toFailures(file, module.errors()),
    ...[...children.allSuites()].flatMap((suite) => toFailures(`${file}: ${suite.fullName}`, suite.errors())),
    ...[...children.allTests('failed')].flatMap((test) =>
      toFailures(`${file}: ${test.fullName}`, test.result().errors ?? []),
    ),
  ]
}

function toFailures(test: string, errors: readonly ReportedError[]): Failure[] {
  return errors.map(({ message, diff = '' }) => {
    // Unchanged lines of a diff would crowd out the ones that matter.
    const changes = stripVTControlCharacters(diff).match(/^[-+].*/gm) ?? []
    const lines = [...stripVTControlCharacters(message).split('\n').filter(Boolean), ...changes]
    const shown = lines.slice(0, MAX_REASON_LINES).map((line) => line.slice(0, MAX_LINE_LENGTH))
    return { test, reason: shown.join('\n') }
  })
}

export function formatFailures(failures: readonly Failure[]): string {
  return failures.map(({ test, reason }) => `${test}\n${reason.replace(/^/gm, '    ')}\n`).join('')
}
