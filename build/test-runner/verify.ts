// `verify.ts <name>` runs `make generate-<name>` in a copy of the checkout and fails if any generated file changes.
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempDisposableSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

const TIMEOUT_MS = 5 * 60_000

export function diffGeneratedFiles(name: string, checkout: string): string {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'tributary-verify-'))
  const copy = scratch.path
  copyCheckout(checkout, copy)
  git(copy, 'init', '--quiet')
  // With the checkout's objects, git compresses and stores only the files that are not committed.
  const objects = git(checkout, 'rev-parse', '--path-format=absolute', '--git-path', 'objects')
  writeFileSync(join(copy, '.git/objects/info/alternates'), objects)
  git(copy, 'add', '--all')
  execFileSync('make', ['-C', copy, '--assume-old=deps', `generate-${name}`], {
    stdio: ['ignore', 2, 2],
    timeout: TIMEOUT_MS,
  })
  git(copy, 'add', '--all', '--intent-to-add')
  return git(copy, 'diff', '--no-color', '--stat', '--patch')
}

function copyCheckout(checkout: string, copy: string): void {
  const files = git(checkout, 'ls-files', '-z', '--cached', '--others', '--exclude-standard', '--deduplicate')
    .split('\0')
    .filter((file) => statSync(join(checkout, file), { throwIfNoEntry: false })?.isFile())
  for (const directory of new Set(files.map(dirname))) mkdirSync(join(copy, directory), { recursive: true })
  for (const file of files) copyFileSync(join(checkout, file), join(copy, file))
  symlinkSync(join(checkout, 'node_modules'), join(copy, 'node_modules'))
}

function git(dir: string, ...commandLine: string[]): string {
  const options = {
    cwd: dir,
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
    timeout: TIMEOUT_MS,
  } as const
  return execFileSync('git', commandLine, options)
}

if (import.meta.main) {
  const [name] = process.argv.slice(2)
  if (name === undefined) throw new Error('usage: verify.ts <name>, where generate-<name> is a make target')
  const changed = diffGeneratedFiles(name, process.cwd())
  if (changed !== '') {
    process.stderr.write(`${changed}\nGenerated files are out of date: run make generate-${name}\n`)
    process.exitCode = 1
  }
}
