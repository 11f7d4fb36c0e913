// Compares `tributary check` with `tributary run`, both as processes.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { CLI_PROGRAM } from '../testing/entry.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { writeMutated } from './testing/mutations.ts'

let dir: string
let running: ProcessGroup | undefined
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'tributary-strict-'))
})
afterEach(() => {
  running?.killAll()
  rmSync(dir, { recursive: true })
})

async function tributary(...args: string[]) {
  running = new ProcessGroup([CLI_PROGRAM, ...args, 'wear'], dir, { TMPDIR: dir })
  return { status: await running.ended, output: running.output, errors: running.errors }
}

it('passes and trains a folder with one broken node, and warns of it', async () => {
  writeMutated(join(dir, 'wear'), ['one node with another header', 'a scaled column', 'class weights'])
  const warning = /model\.yaml:\d+: EdgeModel "wear": warning: a: DatasetMismatch: /
  const check = await tributary('check', '--strict')
  const run = await tributary('run', '--skip-alone')
  expect([check.status, run.status], run.errors).toEqual([0, 0])
  expect(check.output).toMatch(/\n`tributary run wear` would start\n$/)
  for (const { output } of [check, run]) expect(output).toMatch(warning)
})

it('warns of a folder that cannot start, fails it with --strict, and does not run it', async () => {
  writeMutated(join(dir, 'wear'), ['a misspelled column'])
  const check = await tributary('check')
  const strict = await tributary('check', '--strict', '--json')
  const run = await tributary('run')
  expect([check.status, strict.status, run.status]).toEqual([0, 2, 1])
  expect(check.output).toMatch(
    /: warning: .*did you mean speed\?\n.*\n`tributary run wear` would not start\n$/s,
  )
  const findings = [
    { kind: 'Blocker', reason: 'DatasetMismatch', nodes: ['a', 'b', 'c'] },
    { reason: 'QuorumNotReached' },
  ]
  expect(JSON.parse(strict.output)).toMatchObject({
    errors: run.errors.split('\n').slice(0, 2),
    warnings: [],
    folders: [{ path: 'wear', wouldStart: false, findings }],
  })
  expect(run.output).toBe('')
})

it('names the line of a misspelled column that also makes the test set invalid', async () => {
  writeMutated(join(dir, 'wear'), ['a misspelled column', 'a test set'])
  const { status, errors } = await tributary('run')
  expect(errors).toMatch(/^wear\/manifests\/model\.yaml:\d+: .*test\.csv: .*did you mean speed\?\n$/s)
  expect(status).toBe(2)
})
