import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { startProcessGroup } from './process-group.ts'
import { chooseThreads } from './trainer-command.ts'

let cwd: string
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'tributary-group-'))
})
afterEach(() => rmSync(cwd, { recursive: true }))

it.each([
  [['absent'], 127, 'cannot start absent: command not found'],
  [['./absent'], 127, 'cannot start ./absent: no such file in '],
  [['python src/t.py'], 127, 'make each argument its own item'],
  [['./plain'], 126, 'run chmod +x'],
  [['./plain/x'], 126, 'ENOTDIR'],
  [['sh', '-c', 'echo last words; kill -9 $$'], 137, 'last words'],
])('ends %j with code %i and a reason in the log', async (command, exitCode, reason) => {
  writeFileSync(join(cwd, 'plain'), '')
  const log = join(cwd, 'log')
  const { exited } = startProcessGroup({ command, cwd, environment: { PATH: '/usr/bin:/bin' }, log })
  expect(await exited).toEqual({ exitCode, message: '' })
  expect(readFileSync(log, 'utf8')).toContain(reason)
})

it.each([
  [{}, 8, 3, 2],
  [{}, 2, 4, 1],
  [{}, 8, 1, undefined],
  [{ MKL_NUM_THREADS: '4' }, 8, 4, undefined],
])('with %j, shares %i CPUs among %i trainers', (user, cpus, trainers, threads) => {
  expect(chooseThreads(user, cpus, trainers)).toBe(threads)
})
