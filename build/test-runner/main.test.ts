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
  'child.test.ts': `
    import { execFileSync } from 'node:child_process'
    it('waits for a child', () => void execFileSync(process.execPath, ['--eval', ${JSON.stringify(BUSY_CHILD)}]))`,
  ...Object.fromEntries(
    SUITES.flatMap(({ setUp }) => setUp).map((script) => [script.replace(/ .*/, ''), '']),
  ),
}

let run: { status: number | null; stdout: string; times: string }

beforeAll(() => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'tributary-runner-'))
  for (const [file, text] of Object.entries(PROJECT)) {
    mkdirSync(dirname(join(dir.path, file)), { recursive: true })
    writeFileSync(join(dir.path, file), text)
  }
  symlinkSync(join(checkoutFolder, 'node_modules'), join(dir.path, 'node_modules'))
  const env = {
    ...process.env,
    PATH: `${join(checkoutFolder, 'node_modules/.bin')}:${process.env['PATH'] ?? ''}`,
  }
  const argv = [join(import.meta.dirname, 'main.ts'), '--check=good', '--check=bad', 'unit']
  const { status, stdout } = spawnSync(process.execPath, argv, { cwd: dir.path, env, encoding: 'utf8' })
  run = { status, stdout, times: readFileSync(join(dir.path, RESULTS, 'times.txt'), 'utf8') }
})

it('names the file and the signal when a worker dies', () => {
  expect(run.stdout).toMatch(/=== failed\n[^]*^dies\.test\.ts\n {4}its worker was killed by SIGKILL$/m)
})

it("counts a child's processor time for the test file that started it", () => {
  const [, seconds] = /([\d.]+) s {2}child\.test\.ts /.exec(run.times) ?? []
  expect(Number(seconds)).toBeGreaterThanOrEqual(1.5)
})

it('reports each stage, and fails with the total on the last line', () => {
  expect(run.stdout).toContain('make --assume-old=deps bad\n    not formatted\n')
  expect(run.stdout).toMatch(/\d s {2}checks: 1 passed, 1 failed\n.*\d s {2}unit: 1 passed, 1 failed/)
  expect(run.stdout).toMatch(/\nfailed: dies\.test\.ts\n(failed: .*\n)*2 passed, 2 failed(, 1 skipped)?\n$/)
  expect(run.status).toBe(1)
})
