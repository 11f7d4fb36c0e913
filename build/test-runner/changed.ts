// Selects the checks and tests of `make test-changed`. Most changes to the product affect every test that starts one of
// its programs, so the tests nearest to the change are taken until the time is used up. The others are counted.
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { type Checkout, findAffected, isCode } from './affected.ts'
import { getExpectedSeconds } from './expected-times.ts'
import { title } from './report.ts'
import { getSuiteName } from './suites.ts'

export interface Selection {
  readonly files: readonly string[]
  /** The arguments of make for each check. */
  readonly checks: readonly (readonly string[])[]
}

export interface Change extends Checkout {
  readonly changed: readonly string[]
  readonly deleted: readonly string[]
}

/** Bundling the programs and the checks take about this much processor time. */
const FIXED_SECONDS = 150
const LINT_SETTINGS =
  /^(package(-lock)?\.json|Makefile|\.prettierignore|\.?oxfmt|\.?oxlint)|^e2e\/architecture\/|tsconfig\.json$/

/** Includes changes that are not committed, and files that git does not know yet, but not what only `since` has. */
export function readChange(since: string): Change {
  const git = (...words: string[]): string[] =>
    execFileSync('git', words, { encoding: 'utf8', maxBuffer: 2 ** 26 })
      .split('\0')
      .filter(Boolean)
  const untracked = git('ls-files', '-z', '--others', '--exclude-standard')
  const changed = [
    ...git('diff', '-z', '--name-only', '--no-renames', '--merge-base', since, '--'),
    ...untracked,
  ]
  const deleted = changed.filter((file) => !existsSync(file))
  const files = [...new Set([...git('ls-files', '-z'), ...changed])]
  return { files, changed, deleted, read: (file) => (existsSync(file) ? readFileSync(file, 'utf8') : '') }
}

export function selectChanged(all: Selection, change: Change, minutes: number): Selection & { note: string } {
  const distances = findAffected(change, change.changed)
  const distance = (file: string): number => distances.get(file) ?? 0
  const affected = all.files
    .filter((file) => distances.has(file))
    .toSorted((a, b) => distance(a) - distance(b) || getExpectedSeconds(a) - getExpectedSeconds(b))
  let seconds = 60 * minutes * availableParallelism() - FIXED_SECONDS
  const files = affected.filter((file) => {
    // An e2e test needs root, and its cluster alone takes minutes.
    if (getSuiteName(file) === 'e2e' || (distance(file) > 0 && getExpectedSeconds(file) > seconds))
      return false
    seconds -= getExpectedSeconds(file)
    return true
  })
  const checks = all.checks.flatMap(([check = '']) => selectCheck(check, change))
  return {
    files,
    checks,
    note: describe(
      change,
      files,
      affected.filter((file) => !files.includes(file)),
    ),
  }
}

function selectCheck(check: string, { changed, deleted }: Change): string[][] {
  const when = (isInput: (file: string) => boolean): string[][] => (changed.some(isInput) ? [[check]] : [])
  if (changed.some((file) => LINT_SETTINGS.test(file))) return [[check]]
  if (check === 'lint-python') return when((file) => /\.py$|^python\/|^e2e\/python-lint\//.test(file))
  if (check.startsWith('verify-')) return when((file) => !file.endsWith('.test.ts'))
  if (check !== 'lint-rules' && check !== 'lint-format') return when((file) => !file.endsWith('.md'))
  const files = changed.filter((file) => !deleted.includes(file) && (check === 'lint-format' || isCode(file)))
  if (files.length === 0) return []
  // Make passes T to a shell, so a change with an unusual file name checks everything.
  return [files.every((file) => /^[\w./-]+$/.test(file)) ? [check, `T=${files.join(' ')}`] : [check]]
}

function describe({ changed }: Change, run: readonly string[], left: readonly string[]): string {
  const lines = [
    `Changed files: ${changed.length}. Test files that they can affect: ${run.length + left.length}.`,
  ]
  if (left.length > 0) {
    lines.push(`Not run: ${left.length}, of which these are nearest to the change:`)
    lines.push(...left.slice(0, 5).map((file) => `  ${file}`))
    lines.push('A higher MINUTES runs more of them, but no e2e test. Run those with make test T=path.')
  }
  return `${title('selection')}${lines.join('\n')}\n`
}
