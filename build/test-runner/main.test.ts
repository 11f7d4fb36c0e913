// Runs the real runner, with vitest and its workers, on a small project.
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { checkoutFolder } from '../common/paths.ts'
import { RESULTS } from './report.ts'
import { SUITES } from './suites.ts'

const BUSY_CHILD = 'while (process.cpuUsage().user + process.cpuUsage().system < 1.5e6);'
const PROJECT = {
  Makefile: 'good:\n\t@true\nbad:\n\t@echo not formatted; false\n',
  'vitest.config.mjs': `
    import { createPool } from ${JSON.stringify(join(import.meta.dirname, 'worker.ts'))}
    export default { test: { globals: true, pool: createPool(), testTimeout: 300_000 } }`,
  'dies.test.ts': "it('crashes', () => process.kill(process.pid, 'SIGKILL') && new Promise(() => {}))",
  'long/story.slow.test.ts': "it('takes long', () => {})",
  'long/part.test.ts': "it('is quick', () => {})",
  'child.test.ts': `
    import { execFileSync } from 'node:child_process'
    it('waits for a child', () => void execFileSync(process.execPath, ['--eval', ${JSON.stringify(BUSY_CHILD)}]))`,
  ...Object.fromEntries(
    SUITES.flatMap(({ setUp }) => setUp).map((script) => [script.replace(/ .*/, ''), '']),
  ),
}

interface Run {
  status: number | null
  stdout: string
  times: string
}

let run: Run

beforeAll(() => {
  run = runOn(PROJECT, ['--check=good', '--check=bad', '--skip-slow'])
})

function runOn(project: Record<string, string>, flags: readonly string[]): Run {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'tributary-runner-'))
  for (const [file, text] of Object.entries(project)) {
    mkdirSync(dirname(join(dir.path, file)), { recursive: true })
    writeFileSync(join(dir.path, file), text)
  }
  symlinkSync(join(checkoutFolder, 'node_modules'), join(dir.path, 'node_modules'))
  const env = {
    ...process.env,
    PATH: `${join(checkoutFolder, 'node_modules/.bin')}:${process.env['PATH'] ?? ''}`,
  }
  const argv = [join(import.meta.dirname, 'main.ts'), ...flags, 'unit']
  const { status, stdout } = spawnSync(process.execPath, argv, { cwd: dir.path, env, encoding: 'utf8' })
  return { status, stdout, times: readFileSync(join(dir.path, RESULTS, 'times.txt'), 'utf8') }
}

it('names the file and the signal when a worker dies', () => {
  expect(run.stdout).toMatch(/=== failed\n[^]*^dies\.test\.ts\n {4}its worker was killed by SIGKILL$/m)
})

it("counts a child's processor time for the test file that started it", () => {
  const [, seconds] = /([\d.]+) s {2}child\.test\.ts /.exec(run.times) ?? []
  expect(Number(seconds)).toBeGreaterThanOrEqual(1.5)
})

it('reports each stage, and fails with the total on the last line', () => {
  expect(run.stdout).toContain('make --assume-old=deps bad\n    not formatted\n')
  expect(run.stdout).toMatch(/\d s {2}checks: 1 passed, 1 failed\n.*\d s {2}unit: 2 passed, 1 failed/)
  expect(run.stdout).toMatch(/\nfailed: dies\.test\.ts\n(failed: .*\n)*3 passed, 2 failed(, 1 skipped)?\n$/)
  expect(run.status).toBe(1)
})

it('skips the slow files on request, and counts them', () => {
  expect(run.times).toContain('long/part.test.ts')
  expect(run.times).not.toContain('story.slow')
  expect(run.stdout).toContain('Slow test files that were not run: 1.')
})

it.each([
  { command: 'make test-all', flags: [] },
  { command: 'make test T=long', flags: ['--skip-slow', '--path=long'] },
])('runs the slow files too for $command', ({ flags }) => {
  const { 'dies.test.ts': _dies, 'child.test.ts': _child, ...project } = PROJECT
  const { status, stdout, times } = runOn(project, flags)
  expect(times).toContain('long/story.slow.test.ts')
  expect(stdout).not.toContain('not run')
  expect(stdout).toMatch(/\n2 passed, 0 failed\n$/)
  expect(status).toBe(0)
})
