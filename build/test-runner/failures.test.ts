import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'

import { checkoutFolder } from '../common/paths.ts'
import { type Failure, formatFailures } from './failures.ts'

const FAILING_TESTS = `
it('passes', () => {})
it.each(Array.from({ length: 12 }, (_, i) => i))('counts node %i', () => {
  expect({ round: 1, wanted: 2 }).toEqual({ round: 1, wanted: 4 })
})
describe('a cluster', () => {
  beforeAll(() => { throw new Error('no kubelet') })
  it('trains', () => {})
})
it('leaks a rejection', async () => {
  void Promise.reject(new Error('not awaited'))
  await new Promise((resolve) => setImmediate(resolve))
})`

it('lists every failed test, hook, import and unhandled error of a vitest run', () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'tributary-failures-'))
  writeFileSync(join(dir.path, 'a.test.js'), FAILING_TESTS)
  writeFileSync(join(dir.path, 'b.test.js'), "throw new Error('cannot load')")
  const file = join(dir.path, 'failures.json')
  const reporter = [`--reporter=${join(import.meta.dirname, 'failures.ts')}`, `--outputFile.failures=${file}`]
  const vitest = join(checkoutFolder, 'node_modules/vitest/vitest.mjs')
  const { status } = spawnSync(process.execPath, [vitest, 'run', '--globals', ...reporter], { cwd: dir.path })

  const text = formatFailures(JSON.parse(readFileSync(file, 'utf8')) as Failure[])
  expect(status).toBe(1)
  expect(text.match(/^a\.test\.js: counts node \d+$/gm)).toHaveLength(12)
  expect(text).toContain('    -   "wanted": 4,\n    +   "wanted": 2,\n')
  expect(text).toContain('a.test.js: a cluster\n    no kubelet\n')
  expect(text).toContain('b.test.js\n    cannot load\n')
  expect(text).toContain('unhandled error\n    not awaited\n')
  expect(text).not.toContain('passes')
})
