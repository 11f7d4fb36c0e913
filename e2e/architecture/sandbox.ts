// Temporary checkout for testing lint rules. Files written to it are checked with this repository's configuration, as
// if they had the same paths in the repository.
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { z } from 'zod'

const CHECKOUT = fileURLToPath(new URL('../../', import.meta.url))
const LIMITS = { timeout: 120_000, maxBuffer: 64 * 1024 * 1024 }

const LintReport = z.array(
  z.object({ filePath: z.string(), messages: z.array(z.object({ ruleId: z.string().nullable() })) }),
)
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

/** Names of the violated rules, keyed by file path. */
export type Violations = ReadonlyMap<string, readonly string[]>

export class Sandbox {
  readonly #folder: string

  constructor() {
    const parent = join(CHECKOUT, '.tributary')
    mkdirSync(parent, { recursive: true })
    this.#folder = mkdtempSync(join(parent, 'architecture-'))
    for (const file of ['package.json', 'tsconfig.json', 'dashboard/web/tsconfig.json'])
      this.write(file, readFileSync(join(CHECKOUT, file), 'utf8'))
  }

  write(path: string, source: string): void {
    const file = join(this.#folder, path)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, source)
  }

  async lint(): Promise<Violations> {
    const options = ['--config', join(CHECKOUT, 'eslint.config.mjs'), '--format', 'json', '.']
    const report = LintReport.parse(await this.#run('.bin/eslint', options))
    return groupByFile(
      report.flatMap(({ filePath, messages }) =>
        messages.map(({ ruleId }) => ({
          file: filePath.slice(this.#folder.length + 1),
          rule: ruleId ?? 'not parsed',
        })),
      ),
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

function groupByFile(found: readonly { file: string; rule: string }[]): Violations {
  const violations = new Map<string, string[]>()
  for (const { file, rule } of found) violations.set(file, [...(violations.get(file) ?? []), rule])
  return violations
}
