// Temporary checkout for testing lint rules. Files written to it are checked with this repository's configuration, as
// if they had the same paths in the repository.
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { z } from 'zod'

const CHECKOUT = fileURLToPath(new URL('../../', import.meta.url))
const LIMITS = { timeout: 120_000, maxBuffer: 64 * 1024 * 1024 }

const LintReport = z.object({
  diagnostics: z.array(z.object({ filename: z.string(), code: z.string().optional() })),
})
const ImportReport = z.object({
  summary: z.object({
    violations: z.array(
      z.object({
        from: z.string(),
        rule: z.object({ name: z.string() }),
        cycle: z.array(z.object({ name: z.string() })).default([]),
      }),
    ),
  }),
})

/** Stands for the rule in a syntax error, and in the report of a disable comment that suppresses nothing. */
export const NO_RULE = 'no rule'

/** Names of the violated rules, keyed by file path. */
export type Violations = ReadonlyMap<string, readonly string[]>

export class Sandbox {
  readonly #folder: string

  constructor() {
    const parent = join(CHECKOUT, '.tributary')
    mkdirSync(parent, { recursive: true })
    this.#folder = mkdtempSync(join(parent, 'architecture-'))
    for (const file of ['package.json', 'tsconfig.json', 'cli/libraries/dashboard/web/tsconfig.json'])
      this.write(file, readFileSync(join(CHECKOUT, file), 'utf8'))
  }

  write(path: string, source: string): void {
    const file = join(this.#folder, path)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, source)
  }

  async lint(): Promise<Violations> {
    // The patterns in a configuration are relative to its file. Git ignores the whole sandbox.
    this.write('oxlint.config.ts', `export { default } from '${join(CHECKOUT, 'oxlint.config.ts')}'\n`)
    const options = ['--no-ignore=vcs', '--format', 'json', '.']
    const report = LintReport.parse(await this.#run('.bin/oxlint', options))
    return groupByFile(
      report.diagnostics.map(({ filename, code }) => ({ file: filename, rule: toRuleName(code) })),
    )
  }

  async cruise(folders: readonly string[]): Promise<Violations> {
    const options = [
      '--config',
      join(CHECKOUT, '.dependency-cruiser.mjs'),
      '--output-type',
      'json',
      ...folders,
    ]
    const report = ImportReport.parse(await this.#run('.bin/depcruise', options))
    return groupByFile(
      report.summary.violations.flatMap(({ from, rule, cycle }) => {
        const files = new Set([from, ...cycle.map(({ name }) => name)])
        return [...files].map((file) => ({ file, rule: rule.name }))
      }),
    )
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true })
  }

  #run(script: string, options: readonly string[]): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const commandLine = [join(CHECKOUT, 'node_modules', script), ...options]
      execFile(process.execPath, commandLine, { ...LIMITS, cwd: this.#folder }, (error, stdout, stderr) => {
        // Linters also exit non-zero when they find violations, so only a missing report is an error.
        try {
          resolve(JSON.parse(stdout))
        } catch {
          reject(new Error(`${script} produced no JSON report: ${stderr}`, { cause: error }))
        }
      })
    })
  }
}

/** Converts `plugin(rule)` to the name in the configuration. */
function toRuleName(code: string | undefined): string {
  return code?.replace(/^(.*)\((.*)\)$/, '$1/$2').replace('eslint/', '') ?? NO_RULE
}

function groupByFile(found: readonly { file: string; rule: string }[]): Violations {
  const violations = new Map<string, string[]>()
  for (const { file, rule } of found) violations.getOrInsert(file, []).push(rule)
  return violations
}
