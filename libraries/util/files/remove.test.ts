import { mkdirSync, mkdtempDisposableSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'

import { expect, it } from 'vitest'

import { removeLargeTree } from './remove.ts'

function writeFiles(dir: string, count: number): void {
  mkdirSync(dir, { recursive: true })
  for (let file = 0; file < count; file++) writeFileSync(join(dir, `${file}`), '')
}

const countRequests = (): number =>
  process.getActiveResourcesInfo().filter((name) => name.startsWith('FSReq')).length

it('has the deletions of only one directory in flight', async () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'remove-'))
  for (let group = 0; group < 40; group++) writeFiles(join(dir.path, 'cache', 'records', `${group}`), 50)
  const removal = removeLargeTree(join(dir.path, 'cache')).then(() => 'done')
  let peak = 0
  while ((await Promise.race([removal, nextTurn()])) !== 'done') peak = Math.max(peak, countRequests())
  expect(readdirSync(dir.path)).toEqual([])
  expect(peak).toBeLessThan(100)
})

it('removes links but not their targets, and accepts a file or a missing path', async () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'remove-'))
  const at = (...names: string[]): string => join(dir.path, ...names)
  writeFiles(at('kept', 'inner'), 1)
  writeFiles(at('tree'), 1)
  for (const link of [at('link'), at('tree', 'link')]) symlinkSync(at('kept'), link)
  for (const path of [at('link'), at('tree', '0'), at('tree'), at('missing')]) await removeLargeTree(path)
  expect(readdirSync(dir.path, { recursive: true })).toEqual(['kept', 'kept/inner', 'kept/inner/0'])
})
